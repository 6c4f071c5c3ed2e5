"""What the makers of cases share: chance, and a list of steps in which each API goes through its versions."""

import random

from codec import only_of_version
from connection import ITERATIONS, SALT, SALTED_PASSWORD


class Case:
    """`versions`: for each API, the versions that both servers have. `turns` is shared by the cases of a run."""

    def __init__(self, seed, schemas, versions, turns, number):
        self.random, self.schemas, self.versions, self.turns = random.Random(seed), schemas, versions, turns
        self.number = number  # among the cases of its kind
        self.steps = []
        self.who = "admin"

    def version(self, api, at_least=0, below=None):
        left = self.turns.setdefault((api, at_least, below), [])
        if not left:
            left += [version for version in self.versions[api] if version >= at_least and (below is None or version < below)]
            self.random.shuffle(left)
        return left.pop()

    def ask(self, api, request, who=None, version=None, at_least=0, **more):
        """`request` may have the fields of all versions."""
        version = self.version(api, at_least) if version is None else version
        request = only_of_version(self.schemas[api]["request"], request, version)
        self.steps.append({"who": who or self.who, "api": api, "version": version, "request": request, **more})

    def receive(self, who):
        self.steps.append({"who": who})

    def pick(self, *values):
        return self.random.choice(values)

    def chance(self, share):
        return self.random.random() < share

    def mostly(self, usual, *edges, share=0.15):
        return self.pick(*edges) if self.chance(share) else usual

    def some(self, make, most=2):
        """A list, seldom an empty one."""
        return [make() for _ in range(self.mostly(self.random.randint(1, most), 0, share=0.04))]

    def distinct(self, make, key, most=2):
        """A list like that of some(), in which no two items have the same `key`, unless it is one item twice."""
        items = list({str(item[key] if key else item): item for item in self.some(make, most)}.values())
        return items * 2 if len(items) == 1 and self.chance(0.1) else items

    def create_topic(self, name, partitions=2, configs=()):
        self.ask("CreateTopics", {"Topics": [{"Name": name, "NumPartitions": partitions, "ReplicationFactor": 1,
                                              "Configs": [{"Name": key, "Value": value} for key, value in dict(configs).items()]}]},
                 who="admin")

    def create_user(self):
        self.ask("AlterUserScramCredentials", {"Upsertions": [credential("@user")]}, who="admin")

    def topic_name(self):
        return self.mostly(self.pick("@a", "@a", "@b"), "@missing", "@missing", "", "@not valid")

    def partition(self):
        return self.mostly(self.pick(0, 0, 1), 2, -1, 2**31 - 1, share=0.1)

    def topics(self, name_key, parts_key, make_partition, index_key, with_id=False):
        """Topics with partitions, as many requests have them."""
        def topic():
            name = self.topic_name()
            return {name_key: name, parts_key: self.distinct(make_partition, index_key)} | ({"TopicId": f"id:{name}"} if with_id else {})
        return self.distinct(topic, name_key)


def credential(user, **other):
    return {"Name": user, "Mechanism": 1, "Iterations": ITERATIONS, "Salt": "hex:" + SALT.hex(),
            "SaltedPassword": "hex:" + SALTED_PASSWORD.hex()} | other
