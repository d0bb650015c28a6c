"""Real clients under ACLs. Clients are known by their certificates, and the PLAINTEXT listener administers."""
from kafka.admin import (
    ACL,
    ACLOperation,
    ACLPermissionType,
    ACLResourcePatternType,
    KafkaAdminClient,
    NewTopic,
    ResourcePattern,
    ResourceType,
)

from harness import check, check_equal
from secured.harness import check_in

SETTINGS = {"authorizer.class.name": "StandardAuthorizer", "super.users": "User:ANONYMOUS",
            "ssl.client.auth": "required", "offsets.topic.num.partitions": 1, "group.initial.rebalance.delay.ms": 0}


def for_alice(operation, resource_type):
    pattern = ResourcePattern(resource_type, "pay-", ACLResourcePatternType.PREFIXED)
    return ACL("User:CN=alice", "*", operation, ACLPermissionType.ALLOW, pattern)


def kcat_works_as_far_as_the_acls_allow(site):
    alice = site.ca.issue("/CN=alice")
    identity = {"ssl.certificate.location": alice.certificate, "ssl.key.location": alice.key}
    with site.gyred(settings=SETTINGS) as gyred:
        def kcat(*arguments, **options):
            return gyred.kcat("SSL", *arguments, settings=identity, **options)

        admin = KafkaAdminClient(bootstrap_servers=gyred.address("PLAINTEXT"))
        admin.create_topics([NewTopic("pay-1", 1, 1), NewTopic("hidden", 1, 1)])
        gyred.kcat("PLAINTEXT", "-P", "-t", "hidden", stdin=b"hidden\n")
        write = for_alice(ACLOperation.WRITE, ResourceType.TOPIC)
        reads = [for_alice(ACLOperation.READ, kind) for kind in (ResourceType.TOPIC, ResourceType.GROUP)]
        check_equal(admin.create_acls([write, *reads])["failed"], [], "refused ACLs")

        kcat("-P", "-t", "pay-1", "-Xenable.idempotence=true", stdin=b"paid\n")
        check_equal(kcat("-G", "pay-readers", "-Xauto.offset.reset=earliest", "-e", "^.*")[1], "paid\n",
                    "the records of a subscription to every topic")
        check_in("Topic authorization failed", kcat("-C", "-t", "hidden", "-e", ok=False)[2])
        check_in("Group authorization failed", kcat("-G", "others", "-e", "pay-1", ok=False)[2])
        gyred.await_log("audit: denied DESCRIBE on Topic:LITERAL:hidden for User:CN=alice from 127.0.0.1:")

        check_equal(admin.describe_acls(write)[0], [write], "the listed ACL")
        admin.delete_acls([write])
        admin.close()
        check_in("Topic authorization failed", kcat("-P", "-t", "pay-1", stdin=b"again\n", ok=False)[2])


def check_config_refuses_super_users_with_commas(site):
    code, error = site.gyred(settings=SETTINGS | {"super.users": "User:a,User:b"}).check_config()
    check(code != 0, "the configuration was accepted")
    check_in("separate principals by ;", error)


ALL = [kcat_works_as_far_as_the_acls_allow, check_config_refuses_super_users_with_commas]
