"""One connection to the Kafka port of either server, which logs in by SCRAM."""

import base64
import hashlib
import hmac
import socket
import struct

from codec import read_response, write_request

PASSWORD, SALT, ITERATIONS = "secret", b"sixteen bytes...", 4096
SALTED_PASSWORD = hashlib.pbkdf2_hmac("sha256", PASSWORD.encode(), SALT, ITERATIONS)
CLOSED, NO_ANSWER = "the connection is closed", "no answer"


class Connection:
    client_id = b"differ"

    def __init__(self, schemas, port, patience, host="127.0.0.1"):
        self.schemas, self.asked = schemas, None
        self.socket = socket.create_connection((host, port), patience)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def send(self, api, version, request):
        self.asked = self.schemas[api], version
        try:
            self.socket.sendall(write_request(*self.asked, request, self.client_id))
        except ConnectionError:
            pass  # receive() reports the failure

    def receive(self):
        try:
            size, = struct.unpack(">i", self.read(4))
            return read_response(*self.asked, self.read(size))
        except TimeoutError:
            return NO_ANSWER
        except ConnectionError:
            return CLOSED

    def read(self, size):
        data = b""
        while len(data) < size:
            data += (piece := self.socket.recv(size - len(data)))
            if not piece:
                raise ConnectionError
        return data

    def ask(self, api, version, request):
        self.send(api, version, request)
        return self.receive()

    def log_in(self, user, password=PASSWORD, version=2):
        """The last answer, without the bytes of SCRAM."""
        self.ask("SaslHandshake", 1, {"Mechanism": "SCRAM-SHA-256"})
        first = f"n={user},r=nonce"
        answer = self.ask("SaslAuthenticate", version, {"AuthBytes": "n,," + first})
        if isinstance(answer, dict) and answer["ErrorCode"] == 0:
            told = dict(part.split("=", 1) for part in answer["AuthBytes"].decode().split(","))
            key = hmac.digest(hashlib.pbkdf2_hmac("sha256", password.encode(), base64.b64decode(told["s"]), int(told["i"])),
                              b"Client Key", "sha256")
            last = f"c=biws,r={told['r']}"
            signature = hmac.digest(hashlib.sha256(key).digest(), f"{first},{answer['AuthBytes'].decode()},{last}".encode(), "sha256")
            proof = base64.b64encode(bytes(a ^ b for a, b in zip(key, signature))).decode()
            answer = self.ask("SaslAuthenticate", version, {"AuthBytes": f"{last},p={proof}"})
        return answer | {"AuthBytes": bool(answer["AuthBytes"])} if isinstance(answer, dict) else answer
