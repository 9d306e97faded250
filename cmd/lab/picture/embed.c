/*
 * Joins files of a page into one string of C, at build time.
 *
 *     embed-page NAME FILE...
 */
#include <stdio.h>

static bool put_file(const char *path)
{
    FILE *file = fopen(path, "r");
    bool is_read;

    if (!file)
        return false;
    for (int byte = getc(file); byte != EOF; byte = getc(file))
        if (byte != '\r') /* A browser drops these before it compares the hash of a script. */
            printf("'\\x%02x',%s", (unsigned)byte, byte == '\n' ? "\n" : "");
    is_read = !ferror(file);
    return fclose(file) == 0 && is_read;
}

int main(int argc, char **argv)
{
    if (argc < 3) {
        fputs("usage: embed-page NAME FILE...\n", stderr);
        return 2;
    }
    printf("extern const char %s[];\nconst char %s[] = {\n", argv[1], argv[1]);
    for (int i = 2; i < argc; i++) {
        if (!put_file(argv[i])) {
            perror(argv[i]);
            return 1;
        }
    }
    printf("0};\n");
    return ferror(stdout) != 0 || fflush(stdout) != 0;
}
