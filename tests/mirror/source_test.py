"""TLS, logins, an operator's mistakes, and sources that send what they should not."""

import contextlib
import random
import socket
import socketserver
import struct
import threading

from mirror_case import MirrorCase
from node_case import ROOT_PASSWORD
from nodes import until


class SourceTest(MirrorCase):
    def test_it_logs_in_over_tls_and_keeps_the_password_to_itself(self):
        ca = self.authority("ca")
        self.authority("stranger")
        self.certificate("node", "ca")
        self.login = ["--tls-ca", ca]
        self.source = self.start_secured(*self.own("node"), "--tls-ca", ca)
        self.cli(self.source, "produce", "t", stdin="one\n")
        self.login = []
        self.target = self.start("--mirror-credentials-dir", self.folder, "--log-level", "debug", number=2)
        good = (f"security.protocol=SASL_SSL\nssl.ca.location=ca.crt\nsasl.mechanism=SCRAM-SHA-512\nsasl.username=root\n"
                f"sasl.password={ROOT_PASSWORD}\n")
        add = ["mirror", "add", "m", "--source", f"127.0.0.1:{self.source.kafka_port}", "--topics", "t"]
        self.assertIn("TLS", self.refusal(*add))
        for text, cause in {good.replace("=root\n", "=other\n"): "does not accept the user and password",
                            good.replace("ca.crt", "stranger.crt"): "certificate", good + ROOT_PASSWORD: "line 6",
                            good + "bootstrap.servers=127.0.0.1:1": "not among the bootstrap.servers"}.items():
            (self.folder / "old").write_text(text)
            self.assertIn(cause, self.refusal(*add, "--credentials", "old"))
        (self.folder / "old").write_text(good, encoding="utf-16", newline="\r\n")
        self.cli(self.target, *add, "--credentials", "old")
        until(lambda: self.range_of(self.target, "t") == (0, 1), "it is copied")
        (self.folder / "old").write_text(good.replace("SCRAM-SHA-512", "PLAIN"))
        self.mirror("promote", "t")
        self.assertNotIn(ROOT_PASSWORD, self.log(self.target) + self.mirror("status", "--json"))
        for file in (self.folder / "node_2/raft").rglob("*"):
            self.assertFalse(file.is_file() and ROOT_PASSWORD.encode() in file.read_bytes(), file)

    def test_a_mistake_is_refused_with_its_cause(self):
        self.start_both()
        source, unused = f"127.0.0.1:{self.source.kafka_port}", self.node(5)
        for flags, cause in [((f"127.0.0.1:{self.target.kafka_port}", ".*"), "this cluster itself"),
                             ((f"127.0.0.1:{unused.port}", ".*"), "Connection refused"),
                             ((f"127.0.0.1:{self.source.admin_port}", ".*"), "ApiVersions"),
                             (("127.0.0.1", ".*"), "HOST:PORT"), ((f"SSL://{source}", ".*"), "HOST:PORT"),
                             ((source, "*"), "regular expression"), ((source, "a, b"), "a|b"),
                             ((source, ".*", "--credentials", "../first"), "not a path"),
                             ((source, ".*", "--credentials", "old"), "--mirror-credentials-dir"),
                             ((source, ".*", "--refresh-ms", "0"), "refresh_ms")]:
            self.assertIn(cause, self.refusal("mirror", "add", "m", "--source", flags[0], "--topics", *flags[1:]))
        self.assertEqual(self.mirror("status"), "There is no mirror.\n")

    def test_garbled_responses_store_nothing_wrong(self):
        case, garbled, chance = self, [], random.Random(1)

        class Garbler(socketserver.StreamRequestHandler):
            """Passes requests on, and damages two of three responses that have records."""

            def handle(self):
                with contextlib.suppress(OSError, struct.error), socket.create_connection(("127.0.0.1", case.source.kafka_port)) as link, \
                        link.makefile("rb") as responses:
                    while length := self.rfile.read(4):
                        link.sendall(length + self.rfile.read(*struct.unpack(">i", length)))
                        response = bytearray(responses.read(*struct.unpack(">i", responses.read(4))))
                        if (at := response.rfind(b"value")) > 0 and chance.random() < 2 / 3:
                            garbled.append(at)
                            response[at] ^= 1
                            response = [response, response[:at], chance.randbytes(at)][len(garbled) % 3]
                        self.wfile.write(struct.pack(">i", len(response)) + response)

        proxy = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Garbler))
        proxy.daemon_threads = True
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        self.addCleanup(proxy.shutdown)
        self.source = self.start("--kafka-advertise", f"127.0.0.1:{proxy.server_address[1]}", number=11)
        self.target = self.start()
        self.create("t")
        self.add()
        values = []
        while len(garbled) < 9:
            values.append(f"value{len(values)}")
            self.cli(self.source, "put", "t", values[-1])
            self.await_copy("t")
        self.assertEqual([record[3].decode() for record in self.read(self.target, "t")], values)
