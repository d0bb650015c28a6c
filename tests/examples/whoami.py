"""whoami.py PROGRAM: checks the manual's TLS server, in the directory with the manual's certificate."""
import socket
import ssl
import sys
from contextlib import closing

from program import Client, Program

FLAGS = ["--tls_certificate=certificate.pem", "--tls_key=key.pem", "--tls_client_ca=certificate.pem"]

context = ssl.create_default_context(cafile="certificate.pem")
context.load_cert_chain("certificate.pem", "key.pem")
with Program(sys.argv[1], *FLAGS) as whoami:
    secured = context.wrap_socket(socket.create_connection(("127.0.0.1", whoami.port)), server_hostname="localhost")
    with closing(Client(secured)) as client:
        client.ask(b"hello\n", b"User:CN=localhost\n")
