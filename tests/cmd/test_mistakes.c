/*
 * Ordinary mistakes at each verb and option of the tables. None may crash, succeed, or
 * show the help. No verb finds a node here, so only the code for wrong usage shows a refusal.
 */
#include "cmd/base/args/command.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/verbs/common/request.h"
#include "tests/support/scratch.h"

/* No verb that limits its arguments takes so many. */
#define STRAYS "stray stray stray stray"

constexpr int WORDS_MAX = 16;

struct outcome {
    char typed[512];
    char said[1024];
    enum exit_code code;
    bool wants_help;
};

/* Runs a verb. Each blank ends a word, so two blanks have an empty word between them. A ~ stands
 * for a blank within a word. */
__attribute__((format(printf, 2, 3))) static struct outcome type(const struct command *command,
                                                                 const char *format, ...)
{
    static char kept[1 << 23]; /* Verbs point to their words for as long as the process lives. */
    static size_t kept_size;
    struct outcome outcome = {};
    char *words[WORDS_MAX + 1] = {};
    char *rest = kept + kept_size;
    struct command_line line = {.command = command, .words = words, .warn = complain};
    FILE *real = stderr;
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(outcome.typed, sizeof(outcome.typed), format, arguments);
    va_end(arguments);
    kept_size += strlen(outcome.typed) + 1;
    assert_true(kept_size <= sizeof(kept));
    memcpy(rest, outcome.typed, strlen(outcome.typed) + 1);
    for (size_t i = 0; rest != nullptr && i < WORDS_MAX; i++) {
        words[i] = strsep(&rest, " ");
        for (char *blank; (blank = strchr(words[i], '~')) != nullptr;)
            *blank = ' ';
    }
    stderr = fmemopen(outcome.said, sizeof(outcome.said) - 1, "w");
    outcome.code = command->run ? command->run(&line) : request_run(&line);
    if (*line.explanation.text)
        complain("%s", line.explanation.text);
    fclose(stderr);
    stderr = real;
    outcome.wants_help = line.wants_help;
    return outcome;
}

static void expect(bool holds, const struct command *command, const struct outcome *outcome)
{
    if (!holds)
        fail_msg("gossip %s %s ends with %d%s: %s", command->name, outcome->typed, outcome->code,
                 outcome->wants_help ? " and the help" : "", outcome->said);
}

/* The verb has refused its command line, and its message has this text. */
static void expect_usage(const struct command *command, struct outcome outcome, const char *text)
{
    expect(outcome.code == EXIT_USAGE && !outcome.wants_help && strstr(outcome.said, text), command,
           &outcome);
}

/* An option that names a file fails at that file, with another code than that of usage. */
static void expect_failure(const struct command *command, struct outcome outcome)
{
    expect(outcome.code != EXIT_OK && !outcome.wants_help && *outcome.said, command, &outcome);
}

static bool takes_any_number(const struct command *command, const char *form)
{
    if (strcmp(command->name, "lab") == 0)
        return strstr(" new list check report wait status down ", form) == nullptr && *form;
    return strcmp(command->name, "remove") == 0;
}

/* A form of a verb, such as `wait up`, may take fewer arguments than the verb. */
static void try_strays_after(const struct command *command, const char *form)
{
    struct outcome one;

    if (takes_any_number(command, form))
        return;
    expect_usage(command, type(command, "%s" STRAYS, form), "stray");
    one = type(command, "%sstray", form);
    expect_failure(command, one);
    if (*form && one.code == EXIT_USAGE)
        expect_usage(command, one, "stray");
}

static void test_a_stray_word_is_named(void **)
{
    for (size_t verb = 0; verb < command_count; verb++) {
        const struct command *command = commands[verb];

        try_strays_after(command, "");
        for (const char *at = command->words; at && *at; at += strspn(at, " ")) {
            char form[64];
            size_t size = strcspn(at, " ");

            snprintf(form, sizeof(form), "%.*s ", (int)size, at);
            try_strays_after(command, form);
            at += size;
        }
    }
}

static void test_unknown_options_are_refused(void **)
{
    for (size_t verb = 0; verb < command_count; verb++) {
        expect_usage(commands[verb], type(commands[verb], "--stray"), "--stray");
        expect_failure(commands[verb], type(commands[verb], "--prefix x " STRAYS));
        expect_failure(commands[verb], type(commands[verb], "--recurse " STRAYS));
    }
}

/* --help can also be shortened, like any option with two dashes. */
static void test_other_words_with_one_dash_do_not_ask_for_help(void **)
{
    static const char *const asking[] = {"-h", "-help", "--help"};
    static const char *const others[] = {"-hQ3x", "-xQ3x", "-hh", "-h=1", "-helpful", "-hidden"};

    for (size_t verb = 0; verb < command_count; verb++) {
        const struct command *command = commands[verb];

        for (size_t i = 0; i < sizeof(asking) / sizeof(asking[0]); i++) {
            struct outcome outcome = type(command, "stray %s", asking[i]);

            expect(outcome.code == EXIT_OK && outcome.wants_help, command, &outcome);
        }
        for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
            expect_usage(command, type(command, "stray %s", others[i]), others[i]);
    }
}

static void test_mistakes_at_each_option(void **)
{
    constexpr int NO_AMOUNTS = 5; /* The first values are no amount, and no word of a list. */
    static const char *const values[] = {"",  "-1",  "-h",  "--dir", "18446744073709551616",
                                         "0", "1.5", "10s", "n1:1",  "--help"};

    for (size_t verb = 0; verb < command_count; verb++) {
        const struct command *command = commands[verb];

        for (const struct command_option *row = command->options; row && row->name; row++) {
            bool is_judged = row->read == option_read_amount || row->read == option_read_word;

            expect_usage(command, type(command, "-%s", row->name), "two dashes");
            if (row->value)
                expect_usage(command, type(command, "--%s", row->name), "needs a value");
            for (size_t i = 0; i < NO_AMOUNTS && is_judged; i++)
                expect_usage(command, type(command, "--%s=%s", row->name, values[i]), row->name);
            for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
                expect_failure(command, type(command, "--%s=%s " STRAYS, row->name, values[i]));
                if (row->value)
                    expect_failure(command, type(command, "--%s %s " STRAYS, row->name, values[i]));
            }
        }
    }
}

static void test_no_option_takes_another_as_its_value(void **)
{
    for (size_t verb = 0; verb < command_count; verb++) {
        const struct command *command = commands[verb];

        for (const struct command_option *row = command->options; row && row->name; row++) {
            for (const struct command_option *next = command->options; row->value && next->name;
                 next++)
                expect_usage(command, type(command, "--%s --%s", row->name, next->name), "with =");
            if (row->value)
                expect_usage(command, type(command, "--%s --help", row->name), "with =");
        }
    }
}

/* The parser is asked directly, because most options would refuse these values. */
static void test_a_second_value_is_refused(void **)
{
    for (size_t verb = 0; verb < command_count; verb++) {
        for (const struct command_option *row = commands[verb]->options; row && row->name; row++) {
            char values[][2] = {"a", "a", "b"};
            struct command_line line = {.command = commands[verb]};

            for (size_t i = 0; i < 3 && row->value; i++) {
                command_line_set(&line, row, values[i]);
                assert_int_equal(line.ended, i == 2 && !row->repeats);
            }
        }
    }
    expect_usage(command_find("delete"), type(command_find("delete"), "--prefix a/ --prefix b/"),
                 "--prefix takes one value");
    expect_usage(command_find("keys"), type(command_find("keys"), "--dir a --dir b"),
                 "--dir takes one value");
}

/* Each secret has these digits, at its beginning and at its end. */
#define MARK  "5ec2e7"
#define HEX32 MARK "0123456789abcdef0123" MARK
#define TOKEN MARK "/token+0123456789abcdef" MARK
#define KEY   "~1\nseed~" HEX32 HEX32 "\nsecret~" HEX32 HEX32

static const struct {
    const char *text;
    const char *advice;
} secrets[] = {
    {"gossip1_" HEX32 HEX32, "gossip join"},
    {"gossip2_" HEX32 HEX32, "gossip join"},
    {"gossip-cluster-key" KEY, "--cluster cluster.key"},
    {"gossip-node-key" KEY, "name its file"},
    {"http://127.0.0.1:7003/?secret=" HEX32, "browser"},
    {TOKEN, "GOSSIP_API_TOKEN"},
};

/* The verbs print to a file meanwhile. */
static void expect_kept(const struct command *command, const char *before, const char *secret,
                        const char *advice)
{
    int saved[] = {dup(STDOUT_FILENO), dup(STDERR_FILENO)};
    int file = memfd_create("output", 0);
    char output[4096] = "";
    struct outcome outcome;

    assert_true(saved[0] >= 0 && saved[1] >= 0 && file >= 0 && fflush(stdout) == 0);
    assert_true(dup2(file, STDOUT_FILENO) >= 0 && dup2(file, STDERR_FILENO) >= 0);
    outcome = type(command, "%s%s", before, secret);
    assert_true(fflush(stdout) == 0 && dup2(saved[0], STDOUT_FILENO) >= 0 &&
                dup2(saved[1], STDERR_FILENO) >= 0);
    assert_true(pread(file, output, sizeof(output) - 1, 0) >= 0);
    close(saved[0]);
    close(saved[1]);
    close(file);
    expect_failure(command, outcome);
    expect(!strstr(outcome.said, MARK) && !strstr(output, MARK), command, &outcome);
    if (advice)
        expect_usage(command, outcome, advice);
}

static void test_no_message_quotes_a_secret(void **)
{
    static const char *const befores[] = {"", "stray ", (STRAYS " "), "-- ", "--", "-", "--stray="};

    assert_int_equal(setenv("GOSSIP_API_TOKEN", TOKEN, 1), 0);
    for (size_t i = 0; i < command_count * (sizeof(secrets) / sizeof(secrets[0])); i++) {
        const struct command *command = commands[i % command_count];
        const char *secret = secrets[i / command_count].text;
        const char *advice = secrets[i / command_count].advice;
        char before[64];

        for (size_t at = 0; at < sizeof(befores) / sizeof(befores[0]); at++)
            expect_kept(command, befores[at], secret, nullptr);
        for (const char *at = command->words; at && *at; at += strspn(at, " ")) {
            size_t size = strcspn(at, " ");

            snprintf(before, sizeof(before), "%.*s ", (int)size, at);
            expect_kept(command, before, secret, nullptr);
            at += size;
        }
        if (!command->nowhere)
            expect_kept(command, "--dir ", secret, advice);
        for (const struct command_option *row = command->options; row && row->name; row++) {
            snprintf(before, sizeof(before), "--%s=", row->name);
            expect_kept(command, before, secret,
                        row->value && !row->takes_invitation ? advice : nullptr);
        }
    }
    assert_int_equal(unsetenv("GOSSIP_API_TOKEN"), 0);
}

static void test_no_message_quotes_a_secret_in_place_of_its_file(void **)
{
    static const char *const contents[] = {HEX32, TOKEN, "/" TOKEN, TOKEN "~write~flag/"};

    for (size_t i = 0; i < sizeof(contents) / sizeof(contents[0]); i++) {
        expect_kept(command_find("init"), "--cluster ", contents[i], nullptr);
        expect_kept(command_find("evict"), "n2 --cluster ", contents[i], nullptr);
    }
    assert_null(
        strstr(type(command_find("node"), "--check --join wss://hub.test/?secret=" HEX32).said,
               "live page"));
    assert_non_null(
        strstr(type(command_find("init"), "--cluster /dev/a/long/path/gossip-cluster-key").said,
               "/dev/a/long/path/gossip-cluster-key"));
}

static void test_slips_show_no_secret_and_names_are_none(void **)
{
    static const char *const paths[] = {"secrets/production/gossip/cluster.key",
                                        "gossip1_production_eu_west_node_01/cluster.key"};

    expect_kept(command_find("get"), "k --token=", TOKEN, "--token");
    expect_kept(command_find("proof"), "--cluster gossip-cluster-key 1 seed ", HEX32 HEX32,
                "name its file");
    expect_kept(command_find("join"), "gossip2_abc ", HEX32, "needs quotes");
    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
        struct outcome outcome = type(command_find("init"), "--cluster %s", paths[i]);

        expect(outcome.code != EXIT_USAGE && strstr(outcome.said, "/cluster.key"),
               command_find("init"), &outcome);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_stray_word_is_named),
        cmocka_unit_test(test_unknown_options_are_refused),
        cmocka_unit_test(test_other_words_with_one_dash_do_not_ask_for_help),
        cmocka_unit_test(test_mistakes_at_each_option),
        cmocka_unit_test(test_no_option_takes_another_as_its_value),
        cmocka_unit_test(test_a_second_value_is_refused),
        cmocka_unit_test(test_no_message_quotes_a_secret),
        cmocka_unit_test(test_slips_show_no_secret_and_names_are_none),
        cmocka_unit_test(test_no_message_quotes_a_secret_in_place_of_its_file),
    };
    char place[256];

    /* A verb that accepts its words finds no node, and can make no file. */
    if (setenv("GOSSIP_DIR", "/dev/null/node", 1) < 0 ||
        !scratch_directory("mistakes", place, sizeof(place)) || chdir(place) < 0 ||
        rmdir(place) < 0)
        return 1;
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
