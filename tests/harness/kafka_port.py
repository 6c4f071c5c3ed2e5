"""One connection to a Kafka port, for requests that a client library would not send, or would send again. kafka-python encodes them."""

import socket
import struct
import time

from kafka.protocol.admin import CreateTopicsRequest
from kafka.protocol.consumer import ListOffsetsRequest
from kafka.protocol.metadata import MetadataRequest
from kafka.protocol.producer import ProduceRequest
from kafka.protocol.sasl import SaslAuthenticateRequest, SaslHandshakeRequest
from kafka.record.default_records import DefaultRecordBatchBuilder

from nodes import until

EARLIEST, LATEST = -2, -1


def batch(values, producer=-1, codec=0, sequence=0):
    known = 0 if producer >= 0 else -1
    builder = DefaultRecordBatchBuilder(2, codec, False, producer, known, known + sequence, 1 << 30)
    for offset, value in enumerate(values):
        builder.append(offset, int(time.time() * 1000), b"key", value, [])
    return bytes(builder.build())


def frame(request):
    request.with_header(correlation_id=1, client_id=None)
    return bytes(request.encode(header=True, framed=True))


class KafkaPort:
    def __init__(self, node, tls=None):
        self.socket = socket.create_connection(("127.0.0.1", node.kafka_port), 120)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname="127.0.0.1")
        self.input, self.asked, self.answer_bytes = self.socket.makefile("rb"), [], 0

    def close(self):
        self.input.close()
        self.socket.close()

    def send(self, request):
        self.socket.sendall(frame(request))
        self.asked.append(request.header.get_response_class())

    def receive(self):
        """None when the node has closed the connection."""
        try:
            self.answer_bytes, = struct.unpack(">i", self.input.read(4))
        except (ConnectionError, struct.error):
            return None
        return self.asked.pop(0).decode(self.input.read(self.answer_bytes), header=True)

    def call(self, request):
        self.send(request)
        return self.receive()

    def choose_plain(self):
        assert self.call(SaslHandshakeRequest[1]("PLAIN")).error_code == 0
        return self

    def send_password(self, user, password):
        self.send(SaslAuthenticateRequest[0](f"\0{user}\0{password}".encode()))

    def log_in(self, user, password):
        self.choose_plain().send_password(user, password)
        return self.receive().error_code

    def send_token(self, token, header="n,,"):
        assert self.call(SaslHandshakeRequest[1]("OAUTHBEARER")).error_code == 0
        self.send(SaslAuthenticateRequest[1](f"{header}\1auth=Bearer {token}\1\1".encode()))

    def token_outcome(self):
        """The last response; a refusal takes two steps. None if the connection is closed."""
        first = self.receive()
        if first is None or first.error_code or not first.auth_bytes:
            return first
        assert b'"status":"invalid_token"' in first.auth_bytes, first
        return self.call(SaslAuthenticateRequest[1](b"\1"))

    def log_in_by_token(self, *token):
        self.send_token(*token)
        return self.token_outcome()

    def create(self, topic, partitions=1, replicas=1, configs=()):
        return self.call(CreateTopicsRequest[2]([(topic, partitions, replicas, [], list(configs))], 30000, False)).topics[0].error_code

    def begin_produce(self, topic, records, partition=0, acks=-1, timeout_ms=60000):
        self.send(ProduceRequest[7](None, acks, timeout_ms, [(topic, [(partition, records)])]))

    def end_produce(self):
        """Returns the error code and the offset of the response."""
        partition = self.receive().responses[0].partition_responses[0]
        return partition.error_code, partition.base_offset

    def produce(self, *what, **how):
        self.begin_produce(*what, **how)
        return self.end_produce()

    def offset(self, topic, which):
        def ask():
            partition = self.call(ListOffsetsRequest[1](-1, [(topic, [(0, which)])])).topics[0].partitions[0]
            return partition.error_code == 0 and [partition.offset]
        return until(ask, f"an offset of {topic}")[0]

    def leader(self, topic):
        return self.call(MetadataRequest[1]([topic])).topics[0].partitions[0].leader_id
