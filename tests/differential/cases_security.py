"""Cases about logins, users, quotas and ACLs, and all other requests from a user who has some ACLs and lacks others."""

import cases_groups
import cases_records
import cases_topics
from case import credential
from connection import PASSWORD

TOPIC, GROUP, CLUSTER = 2, 3, 4
LITERAL, PREFIXED = 3, 4
DENY, ALLOW = 2, 3
USER = "User:@user"


def acl(c):
    kind, name, pattern = c.pick((TOPIC, "@a", LITERAL), (TOPIC, "@a", LITERAL), (TOPIC, "@", PREFIXED), (TOPIC, "*", LITERAL),
                                 (GROUP, "@group", LITERAL), (GROUP, "@", PREFIXED), (CLUSTER, "kafka-cluster", LITERAL))
    return {"ResourceType": kind, "ResourceName": name, "ResourcePatternType": pattern, "Principal": USER,
            "Host": c.mostly("*", "127.0.0.1", "10.0.0.1"), "Operation": c.pick(2, 3, 3, 4, 4, 5, 6, 7, 8, 8, 10, 11, 12),
            "PermissionType": c.mostly(ALLOW, DENY)}


def create_acls(c):
    def one():
        return acl(c) | c.mostly({}, {"ResourceName": ""}, {"Principal": "@user"}, {"ResourceType": CLUSTER, "ResourceName": "@a"})
    c.ask("CreateAcls", {"Creations": c.some(one, 3)})


def acl_filter(c):
    return {"ResourceTypeFilter": c.pick(1, 1, TOPIC, GROUP), "ResourceNameFilter": c.pick(None, None, "@a", "@", "*"),
            "PatternTypeFilter": c.pick(1, 1, 2, LITERAL, PREFIXED), "PrincipalFilter": USER,
            "HostFilter": c.mostly(None, "*", "127.0.0.1"),
            "Operation": c.mostly(1, 2, 3, 8, share=0.3), "PermissionType": c.mostly(1, DENY, ALLOW, share=0.3)}


def describe_acls(c):
    c.ask("DescribeAcls", acl_filter(c))


def delete_acls(c):
    c.ask("DeleteAcls", {"Filters": c.some(lambda: acl_filter(c))})


def user_name(c):
    return c.mostly(c.pick("@one", "@two"), "", "@with blanks")


def alter_users(c):
    def upsertion():
        return credential(user_name(c),
                          **c.mostly({}, {"Iterations": 100}, {"Iterations": 20000}, {"Mechanism": 0}, {"Mechanism": 9}, share=0.2))

    def deletion():
        return {"Name": user_name(c), "Mechanism": c.mostly(1, 2, 0)}
    upsertions = c.distinct(upsertion, "Name") if c.chance(0.7) else []
    deletions = c.distinct(deletion, "Name") if c.chance(0.3) else []
    # Kafka refuses to change both mechanisms of a user at once.
    deletions = [one for one in deletions
                 if all(one["Name"] != other["Name"] or credential(one["Name"]) | one == other for other in upsertions)]
    c.ask("AlterUserScramCredentials", {"Upsertions": upsertions, "Deletions": deletions})


def describe_users(c):
    everybody = None if c.who == "admin" else []  # Kafka never answers a null list from a user who may not ask
    c.ask("DescribeUserScramCredentials", {"Users": c.mostly(c.distinct(lambda: {"Name": user_name(c)}, "Name"), everybody, share=0.3)})


def alter_quotas(c):
    change = {"Key": c.mostly("producer_byte_rate", "no_such_rate"), "Value": c.mostly(c.pick(1e8, 2e9), 0.0, -5.0, 1.5),
              "Remove": c.chance(0.2)}
    entity = c.mostly([{"EntityType": "user", "EntityName": "@user"}], [], [{"EntityType": "planet", "EntityName": "@user"}], share=0.1)
    c.ask("AlterClientQuotas", {"Entries": [{"Entity": entity, "Ops": [change]}], "ValidateOnly": c.chance(0.2)})


def describe_quotas(c):
    def component():
        match = c.mostly(c.pick((0, "@user"), (0, "@one"), (1, None), (2, None)), (0, None), (2, "@user"), (7, None))
        return {"EntityType": c.mostly("user", "client-id", "ip", "planet", "", share=0.3), "MatchType": match[0], "Match": match[1]}
    c.ask("DescribeClientQuotas",
          {"Components": c.mostly([component()], [], [component(), component()], share=0.3), "Strict": c.chance(0.3)})


USERS = [alter_users, describe_users, alter_quotas, describe_quotas]


def acls(c):
    for _ in range(30):
        c.pick(create_acls, create_acls, describe_acls, describe_acls, delete_acls)(c)


def users(c):
    c.create_user()
    for _ in range(40):
        c.pick(*USERS)(c)


def with_some_acls(c):
    c.create_user()
    c.create_topic("@a")
    c.create_topic("@b")
    cases_records.write(c, "@a", {"times": [0]})
    cases_groups.commit(c, {"GroupId": "@group", "GenerationId": -1})
    c.who = "user"
    requests = [*cases_records.REQUESTS, cases_records.delete_records, cases_records.init_producer, *cases_topics.REQUESTS,
                *cases_groups.REQUESTS, *USERS, create_acls, describe_acls, delete_acls]
    for _ in range(3):
        for _ in range(30):
            c.pick(*requests)(c)
        c.ask("CreateAcls", {"Creations": [acl(c) for _ in range(5)]}, who="admin")


def logins(c):
    c.steps.append({"who": "login", "api": "SaslAuthenticate", "version": 2, "password": PASSWORD})
    c.create_user()
    for version in c.versions["SaslAuthenticate"]:
        c.steps += [{"who": "login", "api": "SaslAuthenticate", "version": version, "password": password}
                    for password in (PASSWORD, "wrong")]
    for mechanism in ("SCRAM-SHA-256", "SCRAM-SHA-512", "GSSAPI", "scram-sha-256", ""):
        c.ask("SaslHandshake", {"Mechanism": mechanism}, who="stranger", anew=True)
    c.ask("ApiVersions", {"ClientSoftwareName": "differ", "ClientSoftwareVersion": "1.0"}, who="stranger", anew=True)
    c.ask("Metadata", {"Topics": [], "AllowAutoTopicCreation": False}, who="stranger", at_least=4)
    c.ask("SaslAuthenticate", {"AuthBytes": "n,,n=admin,r=nonce"}, who="stranger", anew=True)
    c.ask("SaslHandshake", {"Mechanism": "SCRAM-SHA-256"}, who="stranger", anew=True, version=1)
    c.ask("SaslAuthenticate", {"AuthBytes": "no message of SCRAM"}, who="stranger")


def other_users(c):
    """Requests that one server accepts and the other does not."""
    c.create_user()
    for entity, key in ((("user", "@user"), "consumer_byte_rate"), (("user", None), "producer_byte_rate"),
                        (("client-id", "@client"), "producer_byte_rate"), (("user", "@nobody"), "producer_byte_rate")):
        entry = {"Entity": [{"EntityType": entity[0], "EntityName": entity[1]}], "Ops": [{"Key": key, "Value": 1e6}]}
        c.ask("AlterClientQuotas", {"Entries": [entry], "ValidateOnly": True})
    for told in ({"ResourceType": 5}, {"Host": "example.org"}, {"Principal": "Group:@team"}):
        c.ask("CreateAcls", {"Creations": [acl(c) | {"ResourceType": TOPIC, "ResourceName": "@a", "ResourcePatternType": LITERAL} | told]})


CASES = {acls: 3, users: 3, with_some_acls: 10, logins: 1, other_users: 1}
