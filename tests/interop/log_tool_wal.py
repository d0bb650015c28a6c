"""gyre_log on the write-ahead logs of a real gyred. Run by log_tool.py."""
import os
import re

from harness import check, check_equal
from live_flags import metric
from log_tool_calls import run
from messages import Client
from padded_segments import BusyLog
from power_cut import PARTITIONS, WAL, Orders, aside_files, await_room, broker, prepare

FIRST_SEGMENT = "0" * 20 + ".log"


def overwrite(path, position, content=b"damage"):
    with open(path, "r+b") as file:
        os.pwrite(file.fileno(), content, position)


def a_repair_replays_the_entries_that_verify_calls_pending(programs, home):
    a, b = home / "a", home / "b"
    orders = prepare(programs.gyred, a, b)
    moved = next(b.glob("orders-*"))
    moved = moved.rename(a / moved.name)
    out = run(programs, "dump", "--print_data_log", b / WAL, a / WAL, says=[
        "closed: false", "frame position: 8192 ", f"entry name: {moved.name} ", "offsets: 5 to 5", "payload: order5"])
    check_equal(len(re.findall(r"(?m)^entry name: orders-", out)), 3 * orders.partitions, "entries in the dump")
    out = run(programs, "verify", a, b, code=1, says=[f"{moved}: the segments lack 3 entries with offsets 3 to 5"])
    check_equal(out.count("pending: "), orders.partitions + 1, "partitions with pending entries")
    run(programs, "repair", b, home / "mistyped", code=2, says=["No such file", "nothing is replayed"])
    run(programs, "repair", a, b, says=[f"replayed: {a / WAL}", f"replayed: {b / WAL}"])
    check_equal([*home.glob(f"*/{WAL}*"), *home.glob("*/.kafka_cleanshutdown")], [], "files after the repair")
    run(programs, "verify", a, b)
    with broker(programs.gyred, [a, b]) as server, Client(server.port) as client:
        orders.check_kept(server)
        orders.produce(client)
        *_, replayed, new = client.read_all("orders", 0)
        check(new.leader_epoch > replayed.leader_epoch, "the start after the repair began no new leader epoch")


def a_damaged_file_stops_the_start_until_its_repair(programs, home):
    prepare(programs.gyred, home / "data")
    overwrite(home / "data" / WAL, 8192 + 100)
    refused = broker(programs.gyred, [home / "data"])
    refused.launch()
    try:
        check_equal(refused.process.wait(timeout=60), 1, "exit code of the start")
    finally:
        refused.process.kill()
    check("gyre_log repair" in refused.stderr(), "the refusal names no way out: " + refused.stderr())
    run(programs, "repair", home / "data", says=["damaged: ", "replayed: "])
    with broker(programs.gyred, [home / "data"]) as server:
        check_equal(server.stop(), 0, "exit code")


def entries_that_the_segments_hold_are_no_fault(programs, home):
    with broker(programs.gyred, [home / "data"]) as server:
        orders = Orders(server)
        await_room(server)
        orders.work(server)
        run(programs, "repair", home / "data" / WAL, code=2, says=["in use"])
        server.kill()
        run(programs, "verify", home / "data", says=[f"the segments hold all {3 * PARTITIONS + 3} entries"])
        server.start()
        check_equal(server.stop(), 0, "exit code")
    run(programs, "dump", home / "data" / WAL, says=["closed: true", "entries: 0"])
    run(programs, "repair", home / "data")
    check((home / "data/.kafka_cleanshutdown").exists(), "a repair without a replay took the clean-stop marker")


def a_damaged_partition_keeps_the_file_until_its_repair(programs, home):
    data = home / "data"
    orders = prepare(programs.gyred, data)
    overwrite(data / "orders-1" / FIRST_SEGMENT, 65)
    # Without its indexes, a start reads the damaged batch.
    for index in data.glob("orders-1/*index"):
        index.unlink()
    with broker(programs.gyred, [data]) as server:
        check_equal(metric(server, "gyre_log_wal_running"), 0, "gyre_log_wal_running")
        check("is kept for the next start" in server.stderr(), "the log does not say why the file is kept")
        server.kill()
    run(programs, "repair", data / WAL, code=1, says=["not replayed: ", "moving the file"])
    run(programs, "repair", data, says=["offsets 0 to 0 are missing", f"replayed: {data / WAL}"])
    with broker(programs.gyred, [data]) as server:
        check_equal(orders.stored(server)[0][:2], [orders.values, orders.values[1:]], "records")
        check_equal(metric(server, "gyre_log_wal_running"), 1, "gyre_log_wal_running")


def entries_that_came_too_late_are_set_aside_and_dumped(programs, home):
    data = home / "data"
    orders = prepare(programs.gyred, data)
    (data / WAL).rename(home / WAL)
    run(programs, "dump", home / WAL, says=["entry name: unknown "])
    # Like Kafka, this broker gives the offsets of the pending entries to new records.
    del orders.values[3:]
    with broker(programs.gyred, [data], "--log_wal=false") as server:
        orders.work(server, padding=b"later")
        check_equal(server.stop(), 0, "exit code")
    (home / WAL).rename(data / WAL)
    run(programs, "verify", data / "orders-0", code=1, says=["lack 3 entries", "faults: 1"])
    run(programs, "repair", data, says=["a replay set these records aside"])
    check_equal(len(aside_files(data)), PARTITIONS + 1, "files with records set aside")
    out = run(programs, "dump", "--print_data_log", *aside_files(data), says=["Log starting offset: 3"])
    check_equal(out.count("payload: order5\n"), PARTITIONS, "copies of the last record")
    with broker(programs.gyred, [data]) as server:
        orders.check_kept(server)


def the_padding_of_a_busy_segment_is_no_fault(programs, home):
    with broker(programs.gyred, [home / "data"]) as server:
        log = BusyLog(server)
        log.add_until_padded(server)
        server.kill()
    run(programs, "verify", home / "data")
    zero_bytes = log.zero_bytes()
    run(programs, "dump", *log.segments(), says=[f"Found {zero_bytes} zero bytes of padding"] if zero_bytes else [])


ALL = [a_repair_replays_the_entries_that_verify_calls_pending, entries_that_the_segments_hold_are_no_fault,
       a_damaged_file_stops_the_start_until_its_repair, the_padding_of_a_busy_segment_is_no_fault,
       a_damaged_partition_keeps_the_file_until_its_repair, entries_that_came_too_late_are_set_aside_and_dumped]
