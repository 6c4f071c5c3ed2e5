"""The Kafka modules of Testcontainers start the image, unchanged, and a client of their language uses it."""

import os
import threading
import unittest

from containers import SCRATCH, fetched, prepare_network, run
from engine import Engine


class TestcontainersTest(unittest.TestCase):
    def module(self, language, *command):
        folder = fetched(language)
        prepare_network()
        engine = self.enterContext(Engine())
        threading.Thread(target=engine.serve_forever, daemon=True).start()
        self.addCleanup(engine.shutdown)
        environment = {"PATH": os.environ["PATH"], "HOME": SCRATCH, "DOCKER_HOST": f"tcp://127.0.0.1:{engine.server_port}",
                       "TESTCONTAINERS_HOST_OVERRIDE": "127.0.0.1", "TESTCONTAINERS_CONNECTION_MODE": "docker_host",
                       "TESTCONTAINERS_RYUK_DISABLED": "true", "TESTCONTAINERS_CHECKS_DISABLE": "true"}
        try:
            said = run(*command, cwd=folder, env=environment)
        except Exception as failure:
            failure.add_note("\n".join(container.log() for container in engine.containers.values()))
            raise
        finally:
            for container in engine.containers.values():
                container.stop()
        for container in engine.containers.values():
            self.assertIn("KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR has no effect", container.log())
            self.assertNotRegex(container.log(), "not found|Permission denied")
        return said

    def test_java(self):
        self.assertEqual(self.module("java", "java", f"-Duser.home={SCRATCH}", "-cp", "jars/*:.", "Broker"), "hello\nhello\n")

    def test_node(self):
        self.assertEqual(self.module("node", "node", "broker.mjs"), "hello\n")

    def test_python(self):
        self.assertEqual(self.module("python", "python3", "broker.py"), "hello\n")

    def test_go(self):
        self.assertEqual(self.module("go", "./module"), "hello\n")
