"""Where connect() finds its node: at the socket in a directory, or at the port of --api."""

import os
import re
from urllib.parse import urlsplit

from ._errors import Invalid
from ._options import Path
from ._server import encode_path


class Place:
    """Its repr() and its errors never show the token."""

    def __init__(self, where: Path | bytes, token: str | None = None) -> None:
        self.name, self.directory, self.host, self.port = "", b"", "", 0
        self._authority, self._token = "node", token
        if isinstance(where, str) and where.startswith(("http://", "https://")):
            self._read_url(where)
            self.headers()
        elif token is not None:
            raise Invalid("a token is for a URL such as http://127.0.0.1:7080; a directory needs none")
        else:
            self.directory = os.path.abspath(encode_path(where))
            self.name = os.fsdecode(self.directory)

    def _read_url(self, url: str) -> None:
        if url.startswith("https"):
            raise Invalid("connect() speaks no TLS, so reach the node through a tunnel")
        try:
            parts = urlsplit(url)
            self.host, self.port = parts.hostname or "", parts.port or 0
            self.host.encode("idna")
        except ValueError:
            self.port = 0
        if not (self.host and self.port and re.fullmatch(r"http://[\w.:%\[\]-]+/?", url, re.ASCII)):
            raise Invalid("the URL of a node is http://HOST:PORT, and its token is given as token=")
        self.name, self._authority = url, parts.netloc

    def headers(self) -> str:
        """Those of a new connection. It reads the token's file again, which may have changed."""
        if not self.host:
            return "Host: node\r\n"
        token = self._token if self._token is not None else os.environ.get("GOSSIP_API_TOKEN") or _read_file()
        if not isinstance(token, str) or not re.fullmatch(r"[!-~]+", token.strip()):
            raise Invalid(f"the node on {self.name} needs a token: give one, and nothing else, as token=, in "
                          "GOSSIP_API_TOKEN, or in a file that GOSSIP_API_TOKEN_FILE names")
        return f"Host: {self._authority}\r\nAuthorization: Bearer {token.strip()}\r\n"


def _read_file() -> str:
    if not (path := os.environ.get("GOSSIP_API_TOKEN_FILE")):
        return ""
    try:
        with open(path, encoding="utf-8-sig", errors="replace") as file:
            return file.read(4096)
    except OSError as error:  # The path may be the token itself.
        raise Invalid(f"cannot read the file that GOSSIP_API_TOKEN_FILE names: {error.strerror}; "
                      "a token itself belongs in GOSSIP_API_TOKEN") from None
