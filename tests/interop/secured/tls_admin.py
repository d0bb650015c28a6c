"""The admin pages behind TLS, a token and client certificates."""
import base64
import http.client
from contextlib import closing

from calls import wait_until
from harness import Trickle, check, check_equal
from secured.harness import check_in
from secured.tls_clients import request, s_client

TOKEN = "S3CRET:of-the-admin-pages"
BEARER = {"Authorization": "Bearer " + TOKEN}
CLIENT_AUTH = "listener.name.admin_pages.ssl.client.auth"
PAGES = ["/", "/metrics", "/flags", "/connections", "/version"]


def basic(text):
    return {"Authorization": "Basic " + base64.b64encode(text.encode()).decode()}


def every_page_but_the_probes_needs_the_token(site):
    for context in None, site.tls_context():
        with site.gyred([], {"admin.token": TOKEN, "admin.ssl": "true" if context else None}) as broker:
            port = broker.admin_port
            check_in("pages on https:" if context else "pages on http:", broker.said.decode())
            for path in [*PAGES, "/health/../flags", "/unknown"]:
                refusal = request(port, path, context)
                check_equal((refusal.status, refusal.headers["WWW-Authenticate"][:6]), (401, "Basic "), path)
            for path in "/health", "/ready":
                check_equal(request(port, path, context).status, 200, path)
            for headers in [basic("a:" + TOKEN[:-1]), basic(f"a:{TOKEN}x"), basic(TOKEN), {"Authorization": "Bearer"},
                            {"Authorization": "Basic !"}, {"Authorization": TOKEN}]:
                check_equal(request(port, "/flags", context, headers=headers).status, 401, headers)
            for headers in BEARER, basic("anybody:" + TOKEN) | {"Cookie": "x" * 6000}:
                for path in PAGES:
                    page = request(port, path, context, headers=headers)
                    check(page.status == 200 and TOKEN not in page.text, f"{path}: {page.status}")
            for headers, status in ({}, 401), (BEARER, 200), (BEARER | {"Origin": "null"}, 403):
                answer = request(port, "/flags/max_connections", context, "PUT", body="500", headers=headers)
                check_equal(answer.status, status, "status of a write")
            check_equal(broker.stop(), 0, "exit code")
            check_in("refused a wrong token", broker.stderr())
            check("S3CRET" not in broker.stderr(), "the log holds a token")


def each_request_of_a_connection_needs_the_token(site):
    with site.gyred([], {"admin.token": TOKEN}) as broker:
        with closing(http.client.HTTPConnection("127.0.0.1", broker.admin_port, timeout=60)) as connection:
            for headers, outcome in (BEARER, (200, False)), (BEARER, (200, False)), ({}, (401, True)):
                connection.request("GET", "/version", headers=headers)
                response = connection.getresponse()
                response.read()
                check_equal((response.status, response.will_close), outcome, "status and closing")


def a_probe_without_credentials_learns_no_reason(site):
    with site.gyred([], {"admin.token": TOKEN}) as broker, Trickle(broker.port):
        port = broker.admin_port
        wait_until(lambda: "peer" in request(port, "/connections", headers=BEARER).text, "the slow client")
        broker.process.terminate()
        wait_until(lambda: request(port, "/ready").status == 503, "the drain")
        check("draining" not in request(port, "/ready").text, "a stranger got the reason")
        check_in("draining", request(port, "/ready", headers=BEARER).text)


def pages_can_demand_a_certificate_and_the_token_too(site):
    nobody, alice = site.tls_context(), site.tls_context(site.ca.issue("/CN=alice"))
    with site.gyred([], {"admin.ssl": "true", CLIENT_AUTH: "requested"}) as broker:
        for path, context, status in ("/flags", nobody, 403), ("/health", nobody, 200), ("/flags", alice, 200):
            check_equal(request(broker.admin_port, path, context).status, status, path)
    with site.gyred([], {"admin.ssl": "true", CLIENT_AUTH: "required", "admin.token": TOKEN}) as broker:
        broker.ports["ADMIN"] = broker.admin_port
        check_in("certificate required", s_client(broker, listener="ADMIN"))
        check_equal(request(broker.admin_port, "/flags", alice).status, 401, "status without the token")
        check_equal(request(broker.admin_port, "/flags", alice, headers=BEARER).status, 200, "status with both")


def pages_without_a_token_answer_only_known_hosts(site):
    def status(broker, host, path="/flags", **headers):
        return request(broker.admin_port, path, headers={"Host": host, **headers}).status

    advertised = "--advertised_listeners=PLAINTEXT://broker.example:9092"
    with site.gyred([], {"admin.host.names": "pages.example, b"}, [advertised]) as broker:
        for host in "127.0.0.1:1", "[::1]:1", "localhost:1", "Pages.Example:1", "b", "broker.example":
            check_equal(status(broker, host), 200, host)
        check_equal(status(broker, "other.example"), 403, "status")
    with site.gyred([]) as broker:
        for path in *PAGES, "/overview", "/health":
            check_equal(status(broker, "other.example:9644", path), 403, path)
        check_in("--admin_host_names", request(broker.admin_port, "/", headers={"Host": "other.example"}).text)
    with site.gyred([], {"admin.token": TOKEN}) as broker:
        check_equal(status(broker, "other.example", **BEARER), 200, "status with the token")
    check_in("without a scheme or a port", site.gyred([], {"admin.host.names": "http://a:1"}).check_config()[1])


ALL = [pages_without_a_token_answer_only_known_hosts,
       every_page_but_the_probes_needs_the_token, each_request_of_a_connection_needs_the_token,
       a_probe_without_credentials_learns_no_reason, pages_can_demand_a_certificate_and_the_token_too]
