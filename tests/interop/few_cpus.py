"""The default number of network threads follows the CPUs that gyred may use."""
import os

from admin_pages import AdminGyred, ask, until
from harness import Skip, check, check_equal
from limited import joining, launcher, make_cgroup
from live_flags import changed, put, threads, value_of

CPUS = sorted(os.sched_getaffinity(0))
LIMIT_FOR_SIX = 768 << 20  # A broker that was planned for one network thread could grow to four.


def prepared(binary, directory, preparation, *flags):
    return AdminGyred(launcher(directory + ".sh", binary, preparation), directory,
                      ["--admin_listener=127.0.0.1:0", *flags])


def on_one_cpu(binary, directory, *flags):
    return prepared(binary, directory, f"taskset -pc {CPUS[0]} $$ >/dev/null", *flags)


def check_network_threads(server, count):
    until(f"{count} network threads", lambda: threads(server, "processor-") == count)
    check_equal(value_of(server, "num_network_threads"), str(count), "the flag")


def one_cpu_gets_one_network_thread(binary, scratch):
    with on_one_cpu(binary, os.path.join(scratch, "one-cpu")) as server:
        check_network_threads(server, 1)
        check("num_network_threads=1" in server.stderr(), "the log does not give the count")


def a_given_count_holds_on_one_cpu(binary, scratch):
    directory = os.path.join(scratch, "given-threads")
    with open(directory + ".properties", "w") as file:
        file.write("num.network.threads=3\n")
    for flag in "--num_network_threads=3", f"--config={directory}.properties":
        with on_one_cpu(binary, directory, flag) as server:
            check_network_threads(server, 3)


def one_cpu_accepts_each_step_from_and_to_three(binary, scratch):
    with on_one_cpu(binary, os.path.join(scratch, "more-threads"), f"--memory_limit_bytes={LIMIT_FOR_SIX}") as server:
        status, text = ask(server, "PUT", "/flags/num_network_threads", "7")
        check(status == 400 and "from 1 it can go to 1 to 6" in text, f"7 threads gave {status}: {text}")
        with changed(server, "listener_overrides", "PLAINTEXT.num_network_threads=6"):
            until("6 network threads", lambda: threads(server, "processor-") == 6)
        check_network_threads(server, 1)
        put(server, "num_network_threads", 6)
        check_network_threads(server, 6)


def a_cpu_quota_counts_in_whole_cpus(binary, scratch):
    if len(CPUS) < 2:
        raise Skip("a quota lowers nothing on one CPU")
    for quota_us, count in (100_000, 1), (101_000, 2):
        cgroup = make_cgroup("cpu", ("cpu.cfs_quota_us", quota_us), ("cpu.max", quota_us))
        if cgroup is None:
            raise Skip("the machine allows no CPU cgroup")
        try:
            with prepared(binary, os.path.join(scratch, f"quota-{quota_us}"), joining(cgroup)) as server:
                check_network_threads(server, count)
        finally:
            cgroup.rmdir()


ALL = [one_cpu_gets_one_network_thread, a_given_count_holds_on_one_cpu,
       one_cpu_accepts_each_step_from_and_to_three, a_cpu_quota_counts_in_whole_cpus]
