"""What the tests of --api share: a node with a port, and a token of each kind."""

import http.client
import os
import re
import secrets
import subprocess

from fixture import OK, OWN_ADDRESS, PATIENCE, CommandFixture, environment, gossip, wait_until

READER, FLAGS, WRITER, WRONG = (secrets.token_hex(16) for _ in range(4))
LINES = f"{READER} read\n{FLAGS} write flag/ user/\n{WRITER} write\n"


class SidecarFixture(CommandFixture):
    def setUp(self):
        super().setUp()
        self.n1, self.api = self.init(), OWN_ADDRESS
        self.write_tokens(LINES)

    def write_tokens(self, lines, mode=0o600):
        with open(self.path("tokens.new"), "wb") as file:
            file.write(lines if isinstance(lines, bytes) else lines.encode())
        os.chmod(self.path("tokens.new"), mode)
        os.replace(self.path("tokens.new"), self.path("tokens"))

    def up(self, *more):
        """A later start has the same port."""
        self.node = self.start(self.n1, "--api", self.api, "--api-tokens", self.path("tokens"), *more)
        self.api = re.search(r" api=(\S+)", self.node.wait_line("event=ready"))[1]
        self.url = "http://" + self.api

    def connect(self):
        connection = http.client.HTTPConnection(self.api, timeout=PATIENCE)
        self.addCleanup(connection.close)
        return connection

    def begin(self, token, method, target, body=None, connection=None):
        connection = connection or self.connect()
        connection.request(method, target, body, {"Authorization": "Bearer " + token} if token else {})
        return connection.getresponse()

    def ask(self, token, method, target, body=None):
        connection = self.connect()
        answer = self.begin(token, method, target, body, connection)
        try:
            return answer.status, answer.read().decode()
        finally:
            connection.close()

    def do(self, *words, **keywords):
        result = gossip(words[0], "--dir", self.n1, *words[1:], **keywords)
        self.assertEqual(result.code, OK, result)
        return result.out.decode().strip()

    def spawn(self, *words, env=None, **keywords):
        process = subprocess.Popen(words, cwd=self.root, env=environment(**env or {}),
                                   stdin=subprocess.DEVNULL, text=True, **keywords)

        def end():
            process.terminate()  # A view passes that on to its program.
            process.communicate(timeout=PATIENCE)

        self.addCleanup(end)
        return process

    def start_nginx(self, server):
        paths = "".join(f"{kind}_temp_path {self.root}/{kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        with open(self.path("nginx.conf"), "w", encoding="utf-8") as file:
            file.write(f"daemon off; master_process off; pid {self.root}/pid; events {{}} "
                       f"http {{ access_log off; map_hash_bucket_size 128; {paths} {server} }}")
        self.spawn("/usr/sbin/nginx", "-e", self.path("nginx.log"), "-c", self.path("nginx.conf"))
        wait_until(lambda: os.path.exists(self.path("pid")), "nginx")

    def lines(self, name):
        try:
            with open(self.path(name), encoding="utf-8") as file:
                return file.read().splitlines()
        except FileNotFoundError:
            return []
