"""The same tokens and steps go to Apache Kafka and to Walrus. docs/operating/oauth.md lists where the outcomes differ."""
import pathlib
import ssl
import time
import types

from apache_kafka import ApacheKafka
from issuer import Issuer
from kafka.protocol.metadata import MetadataRequest
from kafka.protocol.sasl import SaslAuthenticateRequest, SaslHandshakeRequest
from node_case import NodeCase

OAUTH = "org.apache.kafka.common.security.oauthbearer"
SETTINGS = f"""listener.security.protocol.map=CLIENTS:SASL_PLAINTEXT,NODES:PLAINTEXT,CONTROLLER:PLAINTEXT
sasl.enabled.mechanisms=OAUTHBEARER
listener.name.clients.oauthbearer.sasl.jaas.config={OAUTH}.OAuthBearerLoginModule required;
listener.name.clients.oauthbearer.sasl.server.callback.handler.class={OAUTH}.OAuthBearerValidatorCallbackHandler
sasl.oauthbearer.expected.audience=walrus
"""
# The outcome with Kafka, and with Walrus.
DIFFERENCES = {"no time of issue": (58, 0), "just expired": (0, 58), "ID token": (0, 58), "oversized": (0, 58), "'y,,'": (58, 0)}


class KafkaWithIssuer(ApacheKafka):
    def __init__(self, folder, issuer):
        super().__init__(str(folder), pathlib.Path("../tools/jars").resolve())
        self.keys = f"{issuer.url}/keys"
        with self.settings.open("a") as file:
            file.write(f"{SETTINGS}sasl.oauthbearer.jwks.endpoint.url={self.keys}\nsasl.oauthbearer.expected.issuer={issuer.url}\n")

    def java(self, *arguments):
        return super().java(f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={self.keys}", *arguments)


def outcome(response):
    return "closed" if response is None else getattr(response, "error_code", 0)


def outcomes(connect, issuer):
    found = {name: outcome(connect().log_in_by_token(issuer.cases()[name][0])) for name in issuer.cases()}
    for header in ("n,a=shop,", "n,a=other,", "y,,", "n,,\1traceId=1", "n,,\1junk", ""):
        found[repr(header)] = outcome(connect().log_in_by_token(issuer.token(), header))
    (port := connect()).call(SaslHandshakeRequest[1]("OAUTHBEARER"))
    found["empty message"] = outcome(port.call(SaslAuthenticateRequest[1](b"")))
    ports = [connect() for _ in range(3)]
    found["lifetime"] = [3000 < port.log_in_by_token(issuer.token(exp=int(time.time()) + 5)).session_lifetime_ms <= 5000 for port in ports]
    found["request in time"] = [outcome(port.call(MetadataRequest[1]([]))) for port in ports]
    time.sleep(5.1)
    found["request after the expiry"] = outcome(ports[0].call(MetadataRequest[1]([])))
    found["renewal after the expiry"] = [outcome(ports[1].log_in_by_token(issuer.token())), outcome(ports[1].call(MetadataRequest[1]([])))]
    found["renewal as another user"] = outcome(ports[2].log_in_by_token(issuer.token(sub="other")))
    return found


class KafkaTest(NodeCase):
    maxDiff = None

    def test_only_the_listed_outcomes_differ(self):
        issuer = self.enterContext(Issuer())
        tls = ssl.create_default_context(cafile=self.authority("ca"))
        self.certificate("node", "ca")
        node = self.start_secured(*self.own("node"), "--tls-clients", "optional", *issuer.flags)
        kafka = KafkaWithIssuer(self.folder, issuer)
        self.addCleanup(kafka.stop)
        kafka.start()
        theirs = outcomes(lambda: self.kafka(types.SimpleNamespace(kafka_port=kafka.port)), issuer)
        ours = outcomes(lambda: self.kafka(node, tls), issuer)
        for name in ours:
            print(f"{name}: Kafka {theirs[name]}, Walrus {ours[name]}")
        self.assertEqual({name: (theirs[name], ours[name]) for name in ours if theirs[name] != ours[name]}, DIFFERENCES)
