"""The clients that the cases of TLS share: `openssl s_client`, HTTP and a look at the served certificate."""
import http.client
import re
import ssl
import subprocess
import threading
from contextlib import closing

from harness import check, check_equal


def s_client(broker, *options, listener="SSL", typed="", until=None):
    """Returns the output, once the broker has ended the connection or a line contains `until`."""
    command = ["stdbuf", "-oL", "openssl", "s_client", "-connect", broker.address(listener),
               "-CAfile", broker.site.ca.certificate, *options]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          bufsize=0) as process:
        limit = threading.Timer(60, process.kill)
        limit.start()
        if typed:
            process.stdin.write(typed.encode())
        output = ""
        for line in process.stdout:
            output += line.decode(errors="replace")
            if until and until in output:
                process.stdin.close()
        limit.cancel()
    check(process.returncode >= 0, "s_client had to be killed: " + output[-500:])
    return output


def request(port, path, context=None, method="GET", **options):
    """Returns the HTTP response, with its body in `text`. A TLS context makes the request HTTPS."""
    connection = (http.client.HTTPSConnection("127.0.0.1", port, timeout=60, context=context) if context else
                  http.client.HTTPConnection("127.0.0.1", port, timeout=60))
    with closing(connection):
        connection.request(method, path, **options)
        response = connection.getresponse()
        response.text = response.read().decode()
    return response


def metric(broker, series):
    found = re.search(f"^{re.escape(series)} (.*)$", request(broker.admin_port, "/metrics").text, re.M)
    check(found, "no series " + series)
    return float(found[1])


def served_certificate(broker, listener="SSL", certificate=None):
    """The broker's certificate as PEM, from a connection that got an answer."""
    with broker.tls_client(listener, certificate) as client:
        check_equal(client.api_versions()[0], 0, "error of ApiVersions")
        return ssl.DER_cert_to_PEM_cert(client.socket.getpeercert(binary_form=True))
