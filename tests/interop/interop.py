#!/usr/bin/python3
"""Real clients, bad input and start-up errors against a gyred that this starts itself.

  interop.py GYRED [--quick] [--only TEXT] [gyred flags...]
  interop.py --bootstrap PORT [--quick] [--only TEXT]

--quick writes 50,000 messages where the full run writes 1,000,000. --only keeps the tests whose
name contains TEXT. --bootstrap tests a fresh broker that is there already (an Apache Kafka, to know
that the tests themselves are right). Prints one line PASS, FAIL or SKIP a test.

Flags do not reach the cases that start servers of their own. A run with flags therefore leaves those
cases out, unless --only or GYRE_CASE names them or gyred has a sanitizer.
"""
import argparse
import os
import sys

import admin_pages
import alert_rules
import bad_input
import bursts
import clients
import cold_fetches
import compacted_topics
import coordinator_state
import crowds
import data_health
import delayed_fetches
import few_cpus
import full_disks
import hanging_disk
import listening
import live_flags
import memory_limit
import newest_versions
import padded_segments
import preloads
import queues
import reclaiming
import released_state
import rolls
import server_properties
import setting_checks
import share_tail_consumers
import short_memory
import slow_peers
import slow_syncs
import small_commits
import small_produces
import split_requests
import standby
import starting
import startup
import stopping
import tail_consumers
import takeover
import topic_settings
import write_ahead_log
import writeback
import yielding_fetches
from harness import IS_SANITIZED, Gyred, Runner, TemporaryDirectory, check_equal

# The long cases come first, so that no case runs alone at the end.
WITH_THEIR_OWN_SERVERS = (memory_limit, slow_peers, hanging_disk, crowds, full_disks, short_memory, startup,
                          server_properties, starting, listening, stopping, data_health, tail_consumers, cold_fetches,
                          small_commits, small_produces, writeback, topic_settings, alert_rules, takeover, standby,
                          released_state, compacted_topics, coordinator_state, newest_versions, setting_checks, queues,
                          few_cpus, reclaiming, bursts, share_tail_consumers, preloads, rolls, yielding_fetches,
                          slow_syncs, padded_segments, delayed_fetches, split_requests)


def run_clients(runner, port, scale, scratch):
    for test in clients.ALL:
        runner.run("clients/" + test.__name__, test, port, scale, scratch)
    for codec in clients.CODECS:
        runner.run("clients/codec_%s_both_clients" % codec, clients.each_codec_both_clients, port, scale,
                   scratch, codec)


def run_restart(runner, server, scale, scratch):
    def restart():
        clients.kept_over_restart_before(server.port, scale, scratch)
        check_equal(server.stop(), 0, "exit code")
        server.start()
        clients.kept_over_restart_after(server.port, scale, scratch)
    runner.run("clients/topics_configs_and_records_survive_a_restart", restart)


def run_on_one_server(runner, binary, flags, scale, scratch):
    with Gyred(binary, os.path.join(scratch, "data"), flags) as server:
        run_clients(runner, server.port, scale, scratch)
        with runner.dependent_cases():
            run_restart(runner, server, scale, scratch)
            bad_input.run_all(runner, server.port, server)

            def ends_well():
                check_equal(server.process.poll(), None, "exit code before it was asked to end")
                check_equal(server.stop(), 0, "exit code")
            runner.run("clients/the_server_ends_with_zero_after_all_that", ends_well)
        if runner.failed:
            print("---- end of gyred's stderr\n%s\n----" % server.stderr()[-4000:])


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("gyred", nargs="?")
    parser.add_argument("--bootstrap", type=int)
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--only")
    options, flags = parser.parse_known_args()
    scale = 50_000 if options.quick else 1_000_000
    runner = Runner("interop")
    runner.only = options.only

    if options.bootstrap:
        with TemporaryDirectory() as scratch:
            run_clients(runner, options.bootstrap, scale, scratch)
            bad_input.run_all(runner, options.bootstrap, None)
        return runner.finish()
    if not options.gyred:
        parser.error("name the gyred to test")
    runner.start_series(run_on_one_server, options.gyred, flags, scale)
    with runner.dependent_cases():
        runner.start_series(live_flags.run_all, options.gyred, flags)
        runner.start_series(admin_pages.run_all, options.gyred, flags)
    if not flags or runner.is_choosing() or IS_SANITIZED:
        for module in WITH_THEIR_OWN_SERVERS:
            for test in module.ALL:
                runner.start(module.__name__ + "/" + test.__name__, test, options.gyred)
        write_ahead_log.start_all(runner, options.gyred)
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())
