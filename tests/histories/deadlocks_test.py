"""Only a main thread of librdkafka that never wakes up counts as a deadlock."""
import subprocess
import sys
import time
import unittest

from deadlocks import MAIN_THREAD, DeadlockWatch

# Sleeps until its input has another line.
SLEEPER = """
import pathlib, sys
pathlib.Path("/proc/self/comm").write_text(sys.argv[1])
for line in sys.stdin:
    print(flush=True)
"""


class DeadlockWatchTest(unittest.TestCase):
    def start(self, name):
        self.process = self.enterContext(subprocess.Popen([sys.executable, "-c", SLEEPER, name], stdin=subprocess.PIPE,
                                                          stdout=subprocess.PIPE, bufsize=0))
        self.wake()
        return DeadlockWatch(self.process.pid, seconds=0.05)

    def wake(self):
        self.process.stdin.write(b"\n")
        self.process.stdout.readline()

    def test_a_main_thread_that_sleeps_on_is_deadlocked(self):
        watch, deadline = self.start(MAIN_THREAD), time.monotonic() + 60
        self.assertFalse(watch.is_deadlocked())
        while not watch.is_deadlocked():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.05)

    def test_one_that_wakes_up_is_not(self):
        watch = self.start(MAIN_THREAD)
        for _ in range(5):
            self.assertFalse(watch.is_deadlocked())
            time.sleep(0.06)
            self.wake()

    def test_other_threads_may_sleep(self):
        watch = self.start("rdk:broker1")
        for _ in range(5):
            self.assertFalse(watch.is_deadlocked())
            time.sleep(0.06)

    def test_a_process_that_has_ended_is_not(self):
        watch = self.start(MAIN_THREAD)
        self.process.communicate()
        self.assertFalse(watch.is_deadlocked())
