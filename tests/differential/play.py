"""Sends the steps of a case to one server, and gives its answers in a form that does not depend on the server or the run.

A step has `who`, the name of a connection, and then `api`, `version` and `request`; with `later` its answer is taken by a further
step that has `who` alone. `password` logs the connection in. "user" is the user "@user", "stranger" has not logged in, and all
others are the administrator. What differs from run to run stands in requests and answers as:

    @logs          a name in the case's own namespace      id:@logs     the id of that topic; also id:zero and id:other
    member:one     the id that connection `one` was given  former:one   its id before that
    generation:one the generation that it was told         session      the id of the connection's fetch session
    time:500       500 ms after the case's base time       hex:00ff     bytes
    producer:@t    the producer id of transactional id @t  epoch:-1     counted from the last one told for the step's `transaction`
    Records        a description (batches.py)              previous:one the member epoch before its last one

A step with `transaction` ends when that id's markers are written. With `awaited` it begins when the id is in that state.
A heartbeat with `until_assigned` is repeated until it brings partitions.
"""

import itertools
import json
import re
import time
import uuid

from batches import make_batch, read_batches
from codec import ZERO_ID
from connection import CLOSED, NO_ANSWER, Connection

# Kafka answers these requests before its broker has applied them.
CHANGES = {"CreateTopics", "DeleteTopics", "CreatePartitions", "AlterConfigs", "IncrementalAlterConfigs", "CreateAcls", "DeleteAcls",
           "AlterUserScramCredentials", "AlterClientQuotas"}
NOT_COMPARED = {"ErrorMessage", "BatchIndexErrorMessage"}
# For these fields, the comparison checks only whether they are set.
OWN_VALUES = {"Port", "ClusterId", "SessionId", "ProducerId", "LogDir", "TotalBytes", "UsableBytes", "FinalizedFeaturesEpoch",
              "LogEndOffset"}
FOREIGN = re.compile(r"d[0-9a-f]{6}-.*|admin|fence|__consumer_offsets|__transaction_state|__share_group_state")
NAMESPACES = itertools.count()
AGE_OF_BASE_MS = 60_000
CONCURRENT_TRANSACTIONS = 51


class Play:
    def __init__(self, schemas, server, patience):
        self.schemas, self.server, self.patience = schemas, server, patience
        self.prefix = f"d{next(NAMESPACES):06x}-"
        self.base_ms = int(time.time() * 1000) - AGE_OF_BASE_MS
        self.connections, self.waiting = {}, set()
        self.values = {"id:zero": ZERO_ID, "id:other": uuid.UUID(int=2**100 + 7)}  # of the placeholders
        self.labels = {value: label for label, value in self.values.items()}
        self.producer_id = 999_999
        self.transaction, self.epochs = None, {}

    def run(self, steps):
        try:
            answers = [self.take_transactional(step) if "transaction" in step else self.take(step) for step in steps]
        finally:
            for connection in self.connections.values():
                connection.socket.close()
        return [self.neutral(None, answer, json.dumps(step.get("request"))) for step, answer in zip(steps, answers)]

    def connection(self, who, log_in=True):
        if who not in self.connections:
            self.connections[who] = Connection(self.schemas, self.server.port, self.patience)
            if log_in and who != "stranger":
                self.connections[who].log_in(self.prefix + "user" if who == "user" else "admin")
        return self.connections[who]

    def hang_up(self, who):
        self.waiting.discard(who)
        if who in self.connections:
            self.connections.pop(who).socket.close()

    def await_state(self, reached):
        deadline, request = time.monotonic() + self.patience, {"TransactionalIds": [self.transaction.replace("@", self.prefix)]}
        while time.monotonic() < deadline:
            if reached(self.connection("keeper").ask("DescribeTransactions", 0, request)["TransactionStates"][0]["TransactionState"]):
                return
            time.sleep(0.002)

    def take_transactional(self, step):
        self.transaction = step["transaction"]
        if "awaited" in step:
            self.await_state(lambda state: state == step["awaited"])
        for _ in range(2):  # Kafka aborts at the first InitProducerId, and has the client ask again
            answer = self.take(step)
            if isinstance(answer, str) or step["api"] not in ("InitProducerId", "EndTxn", "WriteTxnMarkers"):
                return answer
            self.await_state(lambda state: not state.startswith("Prepare"))
            if answer.get("ErrorCode") != CONCURRENT_TRANSACTIONS:
                break
        if answer.get("ErrorCode") == 0 and answer.get("ProducerId", -1) >= 0:
            self.label(f"producer:{self.transaction}", answer["ProducerId"])
            self.epochs[self.transaction] = answer["ProducerEpoch"]
        return answer

    def take(self, step):
        who = step["who"]
        if "password" in step:
            self.hang_up(who)
            answer = self.connection(who, log_in=False).log_in(self.prefix + "user", step["password"], step["version"])
            self.hang_up(who)
            return answer
        if "request" not in step:
            return self.receive(who) if who in self.waiting else None
        if who in self.waiting or step.get("anew"):
            self.hang_up(who)
        self.connection(who).send(step["api"], step["version"], self.concrete(None, step["request"], who))
        if step.get("later"):
            self.waiting.add(who)
            return self.server.await_arrival(self.connection("keeper"), self.prefix + step["request"]["GroupId"][1:])
        if step["api"] == "Produce" and step["request"]["Acks"] == 0:
            answer = self.connection(who).ask("ApiVersions", 0, {})
            return self.note(who, answer if isinstance(answer, str) else "the connection is open")
        answer = self.receive(who)
        if step.get("until_assigned"):
            return self.await_assignment(step, answer)
        creates = step["api"] == "Metadata" and step["request"].get("AllowAutoTopicCreation", True)
        if step["request"].get("validateOnly") or step["request"].get("ValidateOnly"):
            return answer
        if creates or step["api"] in CHANGES:
            self.server.await_changes(self.connection("keeper"), in_background=creates or step["api"] == "DeleteTopics")
        if creates or step["api"] == "CreateTopics":
            self.learn_topic_ids({topic.get("Name") or "" for topic in step["request"].get("Topics") or []})
        return answer

    def await_assignment(self, step, answer):
        deadline = time.monotonic() + self.patience
        while answer["ErrorCode"] == 0 and not (answer["Assignment"] or {}).get("TopicPartitions") and time.monotonic() < deadline:
            time.sleep(0.05)
            answer = self.take(step | {"until_assigned": False, "request": step["request"] | {"MemberEpoch": answer["MemberEpoch"]}})
        return answer

    def receive(self, who):
        self.waiting.discard(who)
        return self.note(who, self.connection(who).receive())

    def note(self, who, answer):
        """Keeps what later steps refer to."""
        if isinstance(answer, str):
            if answer in (CLOSED, NO_ANSWER):
                self.hang_up(who)
        elif "GenerationId" in answer and answer["ErrorCode"] in (0, 79):
            if answer["MemberId"] not in self.labels:
                self.values[f"former:{who}"] = self.values.get(f"member:{who}", "nobody")
                self.label(f"member:{who}", answer["MemberId"])
            self.values[f"generation:{who}"] = answer["GenerationId"]
        elif answer.get("MemberEpoch", 0) > (known := self.values.get(f"generation:{who}", 0)):
            self.values |= {f"previous:{who}": known, f"generation:{who}": answer["MemberEpoch"]}
        elif answer.get("SessionId"):
            self.values[f"session:{who}"] = answer["SessionId"]
        elif answer.get("ProducerId", -1) >= 0:
            self.producer_id = answer["ProducerId"]
        return answer

    def label(self, placeholder, value):
        earlier = sum(label.split("#")[0] == placeholder for label in self.labels.values())
        self.values[placeholder] = value
        self.labels.setdefault(value, placeholder + (f"#{earlier + 1}" if earlier else ""))

    def learn_topic_ids(self, names):
        topics = [{"Name": self.prefix + name[1:]} for name in sorted(names) if name.startswith("@")]
        for topic in self.connection("keeper").ask("Metadata", 12, {"Topics": topics, "AllowAutoTopicCreation": False})["Topics"]:
            if topic["ErrorCode"] == 0:
                self.label("id:" + topic["Name"].replace(self.prefix, "@"), topic["TopicId"])

    def concrete(self, name, value, who):
        if name == "Records" and value is not None:
            return make_batch(self.concrete(None, value, who), self.base_ms, self.producer_id)
        if isinstance(value, dict):
            return {key: self.concrete(key, part, who) for key, part in value.items()}
        if isinstance(value, list):
            return [self.concrete(name, part, who) for part in value]
        if not isinstance(value, str):
            return value
        kind, _, rest = value.partition(":")
        if value == "session":
            return self.values.get(f"session:{who}", 0)
        if kind in ("id", "member", "former", "generation", "previous"):
            return self.values.get(value, {"id": self.values["id:other"], "generation": 1, "previous": 1}.get(kind, "nobody"))
        if kind == "producer" and rest:
            return self.values.get(value, 999_999)
        if kind == "epoch":
            return self.epochs.get(self.transaction, 1) + int(rest)
        if kind == "hex":
            return bytes.fromhex(rest).replace(b"@" * len(self.prefix), self.prefix.encode())
        return self.base_ms + int(rest) if kind == "time" else value.replace("@", self.prefix)

    def neutral(self, name, value, step):
        if name == "Records" and value is not None:
            return self.neutral(None, read_batches(value), step)
        if isinstance(value, dict):
            return {key: self.neutral(key, part, step) for key, part in value.items() if key not in NOT_COMPARED}
        if name in ("Mechanisms", "SubscribedTopicNames"):
            return sorted(self.neutral(None, value, step))
        if isinstance(value, list):
            return [part for part in (self.neutral(name, part, step) for part in value) if not is_foreign(part, step)]
        if name in OWN_VALUES and value not in (None, "", -1) and (value != 0 or name == "ProducerId"):
            return self.labels.get(value, "set") if name == "ProducerId" else "set"
        if isinstance(value, (str, uuid.UUID)) and value in self.labels:
            return self.labels[value]
        if isinstance(value, bytes):
            return "hex:" + value.replace(self.prefix.encode(), b"@" * len(self.prefix)).hex()
        if isinstance(value, int) and re.search("Time", name or "") and value > 10**12:
            later = value - self.base_ms
            return "time:now" if AGE_OF_BASE_MS <= later < 30 * AGE_OF_BASE_MS else f"time:{later}"
        if isinstance(value, uuid.UUID):
            return "id:unknown"
        return re.sub(r".*-[0-9a-f-]{32,36}$", "member:unknown", value).replace(self.prefix, "@") if isinstance(value, str) else value


def is_foreign(element, step):
    """Lists of all topics, groups or users have those of other cases, too."""
    if not isinstance(element, dict):
        return False
    names = [element.get(key) for key in ("Name", "Topic", "GroupId", "User", "ResourceName", "TransactionalId")]
    names += [part["EntityName"] for part in element.get("Entity", [])]
    return any(isinstance(name, str) and FOREIGN.fullmatch(name) and f'"{name}"' not in step for name in names)
