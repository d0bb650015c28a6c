"""Certificates, a gyred with security settings, and clients for the cases of this folder."""
import functools
import os
import re
import secrets
import ssl
import tempfile
import time
from pathlib import Path

from calls import wait_until
from harness import Gyred, check, run_command
from messages import Client

# Only `openssl ca` takes dates in the past.
CA_CONFIG = """[ca]
default_ca = own
[own]
database = {0}/index
serial = {0}/serial
new_certs_dir = {0}
default_md = sha256
copy_extensions = copy
policy = anything
[anything]
"""


def write_secret(path, text):
    """Replaces the file in one step, readable by its owner alone."""
    descriptor, temporary = tempfile.mkstemp(dir=Path(path).parent)
    with open(descriptor, "wb") as file:
        file.write(text if isinstance(text, bytes) else text.encode())
    os.replace(temporary, path)
    return str(path)


class Certificate:
    """Has the paths of three PEM files: `key`, `certificate`, and `store` with both."""

    def __init__(self, home, subject, extension, issuer=None, days=(-1, 365), rsa=False):
        self.home = Path(tempfile.mkdtemp(dir=home))
        self.key, self.certificate = str(self.home / "key.pem"), str(self.home / "certificate.pem")
        algorithm = ["rsa:2048"] if rsa else ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"]
        run_command(["openssl", "req", "-newkey", *algorithm, "-nodes", "-keyout", self.key, "-utf8", "-subj", subject,
                     "-addext", extension, "-out", self.home / "request"])
        (self.home / "index").touch()
        (self.home / "serial").write_text("1" + secrets.token_hex(8)[1:])
        (self.home / "config").write_text(CA_CONFIG.format(self.home))
        start, end = (time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + day * 86400)) for day in days)
        signer = ["-cert", issuer.certificate] if issuer else ["-selfsign"]
        run_command(["openssl", "ca", "-batch", "-notext", "-preserveDN", "-config", self.home / "config", *signer,
                     "-keyfile", (issuer or self).key, "-startdate", start, "-enddate", end,
                     "-in", self.home / "request", "-out", self.certificate])
        self.key_text, self.text = Path(self.key).read_text(), Path(self.certificate).read_text()
        self.store = write_secret(self.home / "store.pem", self.key_text + self.text)

    def issue(self, subject="/CN=localhost", names="DNS:localhost,IP:127.0.0.1", **options):
        return Certificate(self.home, subject, "subjectAltName=" + names, self, **options)


class SecuredGyred(Gyred):
    """A gyred with a server.properties. `ports` has each listener's port by name, and `admin_port` the pages'."""

    def __init__(self, site, listeners, settings, flags):
        self.site, self.ports, self.admin_port = site, {}, None
        lines = [f"{key}={value}".replace("\\", "\\\\").replace("\n", "\\n") + "\n"
                 for key, value in settings.items() if value is not None]
        config = write_secret(site.home / "server.properties", "".join(lines))
        # Gyred.start waits for the line of the PLAINTEXT listener, so that listener comes last.
        addresses = ",".join(name + "://127.0.0.1:0" for name in [*listeners, "PLAINTEXT"])
        super().__init__(str(site.binary), str(site.home / "data"), [
            "--config=" + config, "--listeners=" + addresses, "--admin_listener=127.0.0.1:0", *site.flags, *flags])

    def start(self):
        super().start()
        said = self.said.decode()
        self.ports = {name: int(port) for name, port in re.findall(r"listening on (\w+)://\S+:(\d+)", said)}
        self.admin_port = int(re.search(r"admin pages on \S+:(\d+)", said)[1])

    def address(self, listener):
        return f"127.0.0.1:{self.ports[listener]}"

    def check_config(self):
        """Returns the exit code and the standard error of --check_config."""
        code, _, error = run_command([self.binary, "--log_dirs=" + self.directory, *self.flags, "--check_config"],
                                     ok=False)
        return code, error

    def await_log(self, text):
        wait_until(lambda: text in self.stderr(), f"the log line '{text}'", seconds=30)

    def tls_client(self, listener="SSL", certificate=None):
        client = Client(self.ports[listener])
        client.socket = self.site.tls_context(certificate).wrap_socket(client.socket, server_hostname="localhost")
        return client

    def kcat(self, listener, *arguments, settings=None, **options):
        """Returns as run_command does. The protocol is the listener's name unless `settings` name another."""
        merged = {"security.protocol": listener, "ssl.ca.location": self.site.ca.certificate, **(settings or {})}
        properties = [f"-X{key}={value}" for key, value in merged.items()]
        return run_command(["kcat", "-b", self.address(listener), *properties, *arguments], **options)


class Site:
    """One case's directory `home`, with an authority `ca` and the broker's certificate `server`."""

    def __init__(self, binary, home, flags=()):
        self.binary, self.home, self.flags = binary, home, flags

    @functools.cached_property
    def ca(self):
        return self.authority("Test CA")

    @functools.cached_property
    def server(self):
        return self.ca.issue()

    def authority(self, name, issuer=None):
        return Certificate(self.home, "/CN=" + name, "basicConstraints=critical,CA:TRUE", issuer)

    def program(self, path):
        """A program that was built beside gyred, such as "load/gyre_load"."""
        return str(self.binary.parent.parent / path)

    def gyred(self, listeners=("SSL",), settings=None, flags=()):
        """A broker for `with`, which also has a PLAINTEXT listener. A setting of None is left out."""
        stores = {"ssl.keystore.location": self.server.store, "ssl.truststore.location": self.ca.certificate}
        return SecuredGyred(self, listeners, stores | (settings or {}), flags)

    def tls_context(self, certificate=None):
        context = ssl.create_default_context(cafile=self.ca.certificate)
        context.set_ecdh_curve("prime256v1")  # An openssl.cnf may prefer P-384, which takes 4 ms on each side.
        if certificate:
            context.load_cert_chain(certificate.store)
        return context


def check_in(wanted, text):
    check(wanted in text, f"no '{wanted}' in: {text[-700:]}")
