"""Holds a process's system calls until the test releases them, as a disk that hangs would.

A seccomp filter reports the calls (seccomp_unotify(2)), which needs no privilege and no change of
the program. Operations of io_uring are no system calls, and pass.
"""
import collections
import concurrent.futures
import contextlib
import ctypes
import errno
import fcntl
import os
import platform
import queue
import select
import struct
import threading
import time

from harness import Skip

NUMBERS = {
    "x86_64": {"seccomp": 317, "fsync": 74, "fdatasync": 75, "statfs": 137, "pread64": 17, "pwritev": 296,
               "sync_file_range": 277, "fadvise64": 221, "ftruncate": 77, "pwritev2": 328, "msync": 26, "prctl": 157,
               "clone": 56, "clone3": 435},
    "aarch64": {"seccomp": 277, "fsync": 82, "fdatasync": 83, "statfs": 43, "pread64": 67, "pwritev": 70,
                "sync_file_range": 84, "fadvise64": 223, "ftruncate": 46, "pwritev2": 287, "msync": 227, "prctl": 167,
                "clone": 220, "clone3": 435},
}
LOAD, JUMP_IF_EQUAL, JUMP_IF_SET, RETURN = 0x20, 0x15, 0x45, 0x06
NUMBER_OFFSET, FIRST_ARGUMENT_OFFSET, CLONE_THREAD = 0, 16, 0x10000
ALLOW, NOTIFY = 0x7FFF0000, 0x7FC00000
PR_SET_NO_NEW_PRIVS, SET_MODE_FILTER, FLAG_NEW_LISTENER, FLAG_CONTINUE = 38, 1, 8, 1
IOCTL_RECEIVE, IOCTL_SEND = 0xC0502100, 0xC0182101
NOTIFICATION_BYTES = 80
THREAD_STARTS = ("clone", "clone3")


def filter_this_thread(names):
    """Returns the descriptor that reports the calls of this thread and of its children."""
    numbers = NUMBERS.get(platform.machine())
    if numbers is None:
        raise Skip("the numbers of system calls on %s are unknown" % platform.machine())
    steps = []
    for name in names:
        # Python forks while it holds the lock that the watcher needs.
        conditions = [(LOAD, 0, 0, FIRST_ARGUMENT_OFFSET), (JUMP_IF_SET, 0, 1, CLONE_THREAD)] if name == "clone" else []
        steps += [(LOAD, 0, 0, NUMBER_OFFSET), (JUMP_IF_EQUAL, 0, 1 + len(conditions), numbers[name]), *conditions,
                  (RETURN, 0, 0, NOTIFY)]
    steps.append((RETURN, 0, 0, ALLOW))
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    program = struct.pack("HP", len(steps), ctypes.addressof(code))
    libc = ctypes.CDLL(None, use_errno=True)
    libc.prctl(PR_SET_NO_NEW_PRIVS, *map(ctypes.c_ulong, (1, 0, 0, 0)))
    listener = libc.syscall(numbers["seccomp"], SET_MODE_FILTER, FLAG_NEW_LISTENER, program)
    if listener < 0:
        raise Skip("seccomp refuses a listener: " + os.strerror(ctypes.get_errno()))
    return listener


class HeldCalls:
    """Watches the named calls of the processes that `spawn` starts. Use with `with`."""

    def __init__(self, *names):
        self.callers = []  # the thread's name for every call so far
        self._held = queue.Queue()  # (id of the notification, the thread's name, its id)
        self._holding = self._ended = False
        self._prefix, self._refused_prefix = "", None
        self._lock = threading.Lock()
        self._spawner = concurrent.futures.ThreadPoolExecutor(1)
        self._listener = self._spawner.submit(filter_this_thread, names).result()
        self._watcher = threading.Thread(target=self._watch)
        self._watcher.start()

    def __enter__(self): return self

    def __exit__(self, *_):
        self._ended = True
        self._watcher.join()
        self._spawner.shutdown()
        os.close(self._listener)

    def spawn(self, start):
        """Calls `start` on the thread that has the filter."""
        self._spawner.submit(start).result()

    def network_callers(self, first=0):
        return [name for name in self.callers[first:] if name.startswith("processor")]

    def most_calls_of_a_name(self, prefix, first):
        """Counts the calls from `first` on. A helping thread has its parent's name."""
        counts = collections.Counter(name for name in self.callers[first:] if name.startswith(prefix))
        return max(counts.values(), default=0)

    def hold(self, prefix=""):
        """Holds the calls of the threads whose names have that prefix."""
        with self._lock:
            self._holding, self._prefix = True, prefix

    def refuse(self, prefix):
        """Fails the calls of the threads whose names have that prefix, as at a limit. None ends that."""
        with self._lock:
            self._refused_prefix = prefix

    def await_held(self):
        """Waits until a call is held; returns the name of its thread."""
        call = self._held.get(timeout=20)
        self._held.put(call)
        return call[1]

    def release_one(self):
        self._resume(self._held.get(timeout=60)[0])

    def release_until(self, prefix):
        """Lets the held calls go on until one is held on a thread whose name has that prefix."""
        while not (call := self._held.get(timeout=60))[1].startswith(prefix):
            self._resume(call[0])
        self._held.put(call)

    def release_until_overlap(self):
        """Lets single calls go on until two are held under one name. A helping thread has its parent's name."""
        while True:
            try:
                call = self._held.get(timeout=60)
            except queue.Empty:
                raise AssertionError("the calls came one after the other") from None
            with contextlib.suppress(queue.Empty):
                other = self._held.get(timeout=0.2)
                self._held.put(other)
                if other[1] == call[1] and other[2] != call[2]:
                    return self._held.put(call)
            self._resume(call[0])

    def run_with_overlap(self, request, *arguments, prefix="handler"):
        """Returns the result of `request`, for which a thread with that prefix has to make two of the calls at once."""
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            self.hold(prefix)
            answer = pool.submit(request, *arguments)
            try:
                self.release_until_overlap()
            finally:
                self.release()
            return answer.result()

    def peak_on_a_slow_disk(self, request, prefix=""):
        """During `request`, delays each call of the threads with that prefix by up to 50 ms.
        Returns the most calls held at once under one name."""
        peak = 0
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            self.hold(prefix)
            answer = pool.submit(request)
            while not answer.done():
                time.sleep(0.05)
                held = [self._held.get() for _ in range(self._held.qsize())]
                peak = max([peak, *collections.Counter(name for name, _ in {call[1:] for call in held}).values()])
                for call in held:
                    self._resume(call[0])
            self.release()
            answer.result()
        return peak

    def pass_later_calls(self):
        """The calls that are held stay so."""
        with self._lock:
            self._holding = False

    def release(self):
        with self._lock:
            self._holding = False
            while not self._held.empty():
                self._resume(self._held.get()[0])

    def _resume(self, call_id, error=0):
        try:
            answer = struct.pack("QqiI", call_id, 0, -error, 0 if error else FLAG_CONTINUE)
            fcntl.ioctl(self._listener, IOCTL_SEND, answer)
        except FileNotFoundError:
            pass  # A signal has interrupted the call.

    def _watch(self):
        poller = select.poll()
        poller.register(self._listener, select.POLLIN)
        while not self._ended:
            if not poller.poll(50):
                continue
            notification = bytearray(NOTIFICATION_BYTES)
            try:
                fcntl.ioctl(self._listener, IOCTL_RECEIVE, notification)
                call_id, thread_id = struct.unpack_from("QI", notification)
                with open("/proc/%d/comm" % thread_id) as file:
                    caller = file.read().strip()
            except (FileNotFoundError, ProcessLookupError):
                continue  # The caller was killed meanwhile.
            with self._lock:
                self.callers.append(caller)
                if self._refused_prefix is not None and caller.startswith(self._refused_prefix):
                    self._resume(call_id, errno.EAGAIN)
                elif self._holding and caller.startswith(self._prefix):
                    self._held.put((call_id, caller, thread_id))
                else:
                    self._resume(call_id)


@contextlib.contextmanager
def watching(server, *names):
    """Runs `server`, and yields the watch over its named calls."""
    with HeldCalls(*names) as held, contextlib.ExitStack() as stack:
        held.spawn(lambda: stack.enter_context(server))
        stack.callback(held.release)
        yield held
