"""gyred's live page in a browser."""
import re
import shutil

import calls
from admin_pages import ask, raw
from brokers import fixed_port
from cluster.rig import Cluster
from cluster.scripted_controller import ScriptedController
from harness import check, check_equal
from messages import Codec
from pages.browser import opened
from pages.why import OFFSET_COMMIT, broker_with_orders, produce
from secured.harness import check_in

TOKEN = "a-token-for-the-page"
MARKUP = "<img src=x> \"größe\" &amp; a+b#c%41"


def the_page_follows_a_broker_behind_its_token(site):
    # The page must find the restarted broker at the same address.
    address = f"127.0.0.1:{fixed_port()}"
    with broker_with_orders(site, {"admin.token": TOKEN}, ["--admin_listener=" + address]) as (broker, client):
        for path in "/", "/overview", "/why?group=billing":
            check_equal(ask(broker, "GET", path)[0], 401, path + " without the token")
        calls.commit(client, "orders", {0: 4}, **calls.join_alone(client, "billing", "orders"))
        calls.join_alone(client, "search-indexer", "products")
        with opened(f"http://anyone:{TOKEN}@{address}/") as tab:
            tab.await_text("#findings", "The broker is well")
            check_equal(tab.texts("#groups td"),
                        ["search-indexer", "Topics missing", "1", "0", "billing", "Reading", "1", "6"], "groups")
            tab.evaluate("document.querySelector('#groups a').focus()")

            def shows_traffic():
                produce(client)
                return (re.search(r"[kM]B/s", tab.texts("#tiles strong")[1])
                        and re.search(r"Produce\s+\S+/s\s+[\d.]+ [µm]?s", tab.texts("#latency")[0]))
            calls.wait_until(shows_traffic, "a rate and a latency")
            check_equal(tab.evaluate("document.activeElement.innerText"), "search-indexer", "focus after a refresh")
            check_equal(tab.evaluate("[0.5, 0.99].map((p) => percentile([[1, 900]], [[1, 900], [2, 98], [3, 2]], p))"),
                        [2, 3], "percentiles of the new requests")
            tab.check_layout("overview")

            client.close()
            check_equal(broker.stop(), 0, "exit code")
            tab.await_text("#outage", "unreachable")
            check("is well" not in tab.texts("main")[0], "an unreachable broker is called well")
            tab.check_layout("unreachable")
            shutil.rmtree(broker.directory + "/orders-0")
            broker.start()
            tab.await_text("#findings", "needs attention")
            check_in("1 of 1 offline", tab.texts("#topics")[0])
            check_equal(tab.texts("#outage"), [""], "the outage after the restart")


def names_stay_text_and_link_to_their_group(site):
    with broker_with_orders(site) as (broker, client):
        client.client_id = MARKUP
        calls.create_topic(client, "w" * 249)
        calls.commit(client, "orders", {0: 9}, group_id="g" * 30000)
        calls.commit(client, "orders", {0: 4}, **calls.join_alone(client, MARKUP, "orders"))
        with opened(f"http://127.0.0.1:{broker.admin_port}/", expected_breaches=1) as tab:
            tab.await_text("#groups a", MARKUP)
            tab.await_text("#clients td", MARKUP)
            tab.check_layout("names")
            tab.go(tab.evaluate("document.querySelector('#groups a').href"))
            tab.await_text("h1", MARKUP)
            check_equal(tab.texts("#partitions td")[:5], ["orders-0", MARKUP, "4", "10", "6"], "the partition")
            check_equal(tab.texts("img"), [], "elements made of a name")
            tab.check_layout("why")
            check_in("TrustedHTML", tab.evaluate("try { document.body.innerHTML = '<b>' } catch (e) { e.message }"))


def ten_thousand_groups_make_a_small_page(site):
    with broker_with_orders(site, flags=["--log_flush=none"]) as (broker, client):
        for index in range(60):
            check_equal(client.create_topic(f"topic-{index}"), 0, "CreateTopics")
        commit = Codec("OffsetCommitRequest", 7).encode(calls.commit_fields("orders", {0: 9}, "group-####"))
        for first in range(0, 10000, 200):
            for index in range(first, first + 200):
                client.send(OFFSET_COMMIT, 7, commit.replace(b"####", b"%04d" % index))
            for _ in range(200):
                client.receive()
        calls.commit(client, "orders", {0: 0}, group_id="group-7777")
        with opened(f"http://127.0.0.1:{broker.admin_port}/") as tab:
            tab.await_text("#groups", "The first 50 of 10,000.")
            check_in("The first 50 of 62.", tab.texts("#topics")[0])
            check_equal(tab.texts("#groups a")[0], "group-7777", "the group with the most lag")
            tab.evaluate("document.getElementById('filter').focus()")
            tab.call("Input.insertText", text="GROUP-9999")
            calls.wait_until(lambda: tab.texts("#groups a") == ["group-9999"], "the filter")
        check(len(ask(broker, "GET", "/overview")[1]) < 50000, "/overview grows with the groups")


def live_changes_are_listed_until_they_are_undone(site):
    with site.gyred([], flags=["--slow_request_log_ms=900"]) as broker:
        answer = raw(broker, b"PUT /flags/drain_timeout_ms HTTP/1.0\r\nContent-Length: 4\r\n\r\n1234").decode()
        check_in("\r\nGyre-Note: The change lasts until the restart", answer)
        check_equal(answer.partition("\r\n\r\n")[2], "drain_timeout_ms=1234\n", "the body")
        for value, status in ("500", 200), ("900", 200), ("soon", 400):
            check_equal(ask(broker, "PUT", "/flags/slow_request_log_ms", value)[0], status, value)
        with opened(f"http://127.0.0.1:{broker.admin_port}/") as tab:
            tab.await_text(".note", "until the restart")
            check_equal(tab.texts(".note p")[0], "--drain_timeout_ms=1234", "the changes")


def scripts_get_the_list_of_pages_as_text(site):
    with site.gyred([]) as broker:
        for headers in {}, {"Accept": "*/*"}, {"Accept": "text/html, image/gif, image/jpeg, */*; q=0.2"}:
            check(ask(broker, "GET", "/", headers=headers)[1].startswith("gyre admin\n\n  GET /metrics"), headers)


def a_members_page_shows_the_brokers_and_links_to_topics(site):
    with (ScriptedController() as controller,
          Cluster(str(site.home), str(site.binary), "gyred", quorum=controller.address()) as cluster):
        controller.add_broker(7)
        controller.create_topic("orders", [[1, 7], [1]])
        controller.fence(7)
        with opened(f"http://127.0.0.1:{cluster[1].admin_port}/") as tab:
            tab.await_text("#topics", "1 of 2 lack a copy")
            check_in("The cluster needs attention", tab.texts("#findings")[0])
            check_equal(tab.texts("#brokers .badge"), ["fenced", "running"], "the brokers' states")
            tab.check_layout("cluster")
            tab.go(tab.evaluate("document.querySelector('#topics a').href"))
            tab.await_text("#findings", "is fenced")
            check_equal(tab.texts("#partitions .badge"), ["1", "7 (out of sync)", "1"], "the replicas")
            tab.check_layout("topic")


ALL = [the_page_follows_a_broker_behind_its_token, names_stay_text_and_link_to_their_group,
       ten_thousand_groups_make_a_small_page, live_changes_are_listed_until_they_are_undone,
       scripts_get_the_list_of_pages_as_text, a_members_page_shows_the_brokers_and_links_to_topics]
