"""The example servers, which put TLS on protocols other than Kafka's."""
import contextlib
import secrets
import subprocess

from harness import check_equal, run_command
from kafka_wire import Connection, data
from secured.harness import check_in
from secured.tls_clients import request


@contextlib.contextmanager
def example(site, name, *flags):
    """Yields the port."""
    command = [site.program("examples/" + name), "--tls_certificate=" + site.server.certificate,
               "--tls_key=" + site.server.key, *flags]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
        try:
            yield int(process.stdout.readline().split(b":")[-1])
        finally:
            process.terminate()
    check_equal(process.returncode, 0, "exit code")


def the_file_server_speaks_https(site):
    content = secrets.token_hex(1 << 19)
    (site.home / "file").write_text(content)
    with example(site, "http_file_server", f"--directory={site.home}") as port:
        check_equal(request(port, "/file", site.tls_context()).text, content, "file")


def the_echo_server_demands_a_certificate(site):
    frame, context = data(secrets.token_bytes(50000)), site.tls_context(site.ca.issue("/CN=alice"))
    with example(site, "echo_server", "--tls_client_ca=" + site.ca.certificate) as port, Connection(port) as client:
        client.socket = context.wrap_socket(client.socket, server_hostname="localhost")
        client.send_raw(frame)
        check_equal(client.read_exactly(len(frame)), frame, "echo")
        refusal = run_command(["openssl", "s_client", "-quiet", "-connect", f"127.0.0.1:{port}"], ok=False)[2]
        check_in("certificate required", refusal)


def messages_name_the_flags(site):
    for flag, advice in ("--tls_certificate=", "its file in --tls_key"), ("--tls_client_ca=", "need --tls_certificate"):
        check_in(advice, run_command([site.program("examples/echo_server"), flag + site.ca.certificate], ok=False)[2])


ALL = [the_file_server_speaks_https, the_echo_server_demands_a_certificate, messages_name_the_flags]
