"""A client under Nagle's algorithm writes each request in pieces, as librdkafka does over TLS."""
import socket
from pathlib import Path

import calls
from cluster.network import enter_own_namespace
from harness import check
from live_flags import metric
from messages import Client
from power_cut import broker

REQUEST_COUNT = 200


def delayed_ack_count():
    """The acknowledgements that the kernel's timer has sent in this network namespace."""
    names, values = (line.split() for line in Path("/proc/net/netstat").read_text().splitlines()[:2])
    return int(values[names.index("DelayedACKs")])


def the_rest_of_a_request_waits_for_no_delayed_acknowledgement(binary, scratch):
    enter_own_namespace()
    with broker(binary, [scratch]) as server, Client(server.port) as client:
        client.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 0)
        for _ in range(REQUEST_COUNT):
            frame = client.frame("ApiVersions", 0)
            for start in range(0, len(frame), 5):
                client.send_raw(frame[start:start + 5])
            calls.succeeded(Client.decode("ApiVersions", 0, client.receive()[1]))
        # The first pause, and each long wait for a core, may leave an acknowledgement to the timer.
        check((count := delayed_ack_count()) < REQUEST_COUNT / 2, f"{count} delayed acknowledgements")
        check(metric(server, "network_quick_acks_total") > 0, "the metric counts no quick acknowledgement")


ALL = [the_rest_of_a_request_waits_for_no_delayed_acknowledgement]
