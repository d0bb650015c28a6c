"""A program on gyre::Service and its clients, on loopback."""
import contextlib
import http.client
import re
import socket
import struct
import subprocess
import time

TIMEOUT_S = 60


class Program:
    """Runs within a `with`, whose end sends SIGTERM and expects the exit code 0."""

    def __init__(self, path, *flags):
        self.process = subprocess.Popen([path, *flags], stdout=subprocess.PIPE, text=True)
        with self.process.stdout as output:
            ports = [int(port) for port in re.findall(r"127\.0\.0\.1:(\d+)", output.readline())]
        assert ports, f"{path} did not start"
        self.ports, self.port, self.admin_port = ports, ports[0], ports[-1]
        self.clients = []

    def __enter__(self):
        return self

    def __exit__(self, error, *_):
        try:
            for client in self.clients:
                client.close()
            if error is None:
                self.process.terminate()
                self.await_exit()
        finally:
            self.process.kill()
            self.process.wait()

    def await_exit(self):
        code = self.process.wait(TIMEOUT_S)
        assert code == 0, f"exit code {code}"

    def connect(self, listener=0):
        self.clients.append(Client(socket.create_connection(("127.0.0.1", self.ports[listener]))))
        return self.clients[-1]

    def admin(self, method, path, body=None):
        return ask_http(self.admin_port, method, path, body)


class Client:
    def __init__(self, connected):
        connected.settimeout(TIMEOUT_S)
        self.socket = connected
        self.input = connected.makefile("rb")

    def expect(self, expected):
        found = self.input.read(len(expected))
        assert found == expected, f"expected {expected[:200]}, found {found[:200]}"

    def ask(self, request, expected):
        self.socket.sendall(request)
        self.expect(expected)

    def expect_end(self):
        rest = self.input.read()
        assert rest == b"", rest[:200]

    def close(self):
        self.input.close()
        self.socket.close()


def wait_until(condition):
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.005)


def reset_on_close(connection):
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))


def ask_http(port, method, path, body=None, content_type="text/plain"):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, TIMEOUT_S)) as connection:
        connection.request(method, path, body, {"Content-Type": content_type})
        response = connection.getresponse()
        return response.status, response.read().decode()
