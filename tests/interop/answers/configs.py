"""Conversations about the configs of topics and of the broker."""
TOPIC, BROKER = 2, 4
SET, DELETE, APPEND, SUBTRACT = range(4)
CHANGED_KEYS = ["retention.ms", "cleanup.policy", "max.message.bytes"]
BAD_VALUES = [("no.such.key", "1"), ("retention.ms", "soon"), ("retention.ms", "-2"), ("retention.ms", None),
              ("cleanup.policy", "tidy"), ("max.message.bytes", "3000000000"), ("preallocate", "maybe"),
              ("min.cleanable.dirty.ratio", "1.5"), ("compression.type", "zip"), ("min.insync.replicas", "0")]


def resource(kind, name):
    return dict(resource_type=kind, resource_name=name)


WRONG_RESOURCES = [resource(TOPIC, "absent"), resource(TOPIC, "no name"), resource(TOPIC, ""), resource(BROKER, "2"),
                   resource(BROKER, "one"), resource(0, "a")]


def describe(talk, subject, keys, version=4, **fields):
    talk.ask("DescribeConfigs", version, resources=[subject | dict(configuration_keys=keys)], **fields)


def alter(talk, subject, *changes, version=1, **fields):
    configs = [dict(config_operation=operation, name=name, value=value) for operation, name, value in changes]
    talk.change("IncrementalAlterConfigs", version, resources=[subject | dict(configs=configs)], **fields)


def replace(talk, subject, *pairs, version=2, **fields):
    configs = [dict(name=name, value=value) for name, value in pairs]
    talk.change("AlterConfigs", version, resources=[subject | dict(configs=configs)], **fields)


def describe_configs(talk):
    topic = resource(TOPIC, talk.topic(configs={"max.message.bytes": "5000"})[0])
    for version in range(1, 5):
        describe(talk, topic, CHANGED_KEYS + ["no.such.key"], version)
    describe(talk, topic, None, include_synonyms=True, include_documentation=True)
    describe(talk, topic, [])
    describe(talk, resource(TOPIC, "__consumer_offsets"), ["cleanup.policy", "segment.bytes", "compression.type"])
    for wrong in WRONG_RESOURCES:
        describe(talk, wrong, None)


def incremental_alter_configs(talk):
    topic = resource(TOPIC, talk.topic()[0])
    for step, change in enumerate([
            (SET, "retention.ms", "1000"), (SET, "max.message.bytes", " 5000 "), (APPEND, "cleanup.policy", "compact"),
            (APPEND, "cleanup.policy", "compact"), (SUBTRACT, "cleanup.policy", "delete"),
            (APPEND, "retention.ms", "1"), (9, "retention.ms", "1"), (DELETE, "retention.ms", None),
            (DELETE, "no.such.key", None)]):
        alter(talk, topic, change, version=step % 2)
        describe(talk, topic, CHANGED_KEYS)
    for pair in BAD_VALUES:
        alter(talk, topic, (SET, *pair), (SET, "segment.ms", "7"))
    alter(talk, topic, (SET, "segment.ms", "7"), (SET, "segment.ms", "8"))
    alter(talk, topic, (SET, "segment.ms", "7"), validate_only=True)
    describe(talk, topic, ["segment.ms"])
    talk.ask("IncrementalAlterConfigs", 1, resources=[topic, topic])
    for wrong in WRONG_RESOURCES:
        alter(talk, wrong, (SET, "retention.ms", "1"))


def alter_configs(talk):
    topic = resource(TOPIC, talk.topic()[0])
    for version, pair in enumerate(zip(CHANGED_KEYS, ("1000", "compact", "5000"), strict=True)):
        replace(talk, topic, pair, version=version)
        describe(talk, topic, CHANGED_KEYS)
    for pair in BAD_VALUES:
        replace(talk, topic, pair)
    replace(talk, topic, ("retention.ms", "1"), ("retention.ms", "2"))
    replace(talk, topic, validate_only=True)
    describe(talk, topic, CHANGED_KEYS)
    for wrong in WRONG_RESOURCES:
        replace(talk, wrong, ("retention.ms", "1"))


def broker_configs(talk):
    node, cluster, topic = resource(BROKER, "1"), resource(BROKER, ""), resource(TOPIC, talk.topic()[0])
    describe(talk, node, ["group.max.size", "group.min.session.timeout.ms", "offsets.topic.num.partitions",
                          "offsets.retention.minutes", "auto.create.topics.enable"], include_synonyms=True)
    for subject, operation, value in ((cluster, SET, "2000000"), (node, SET, "3000000"), (node, SET, "large"),
                                      (node, DELETE, None), (cluster, DELETE, None)):
        alter(talk, subject, (operation, "message.max.bytes", value))
        describe(talk, node, ["message.max.bytes"], include_synonyms=True)
        describe(talk, cluster, ["message.max.bytes"], include_synonyms=True)
        describe(talk, topic, ["max.message.bytes"], include_synonyms=True)
    alter(talk, node, (SET, "node.id", "2"))


def broker_configs_without_an_effect(talk):
    for name, value in (("sasl.kerberos.min.time.before.relogin", "58000"), ("background.threads", "11"),
                        ("follower.replication.throttled.rate", "1000"), ("follower.replication.throttled.rate", "-1"),
                        ("group.consumer.assignment.interval.ms", "15000"),
                        ("group.consumer.assignment.interval.ms", "15001"), ("remote.fetch.max.wait.ms", "0"),
                        ("transaction.partition.verification.enable", "maybe")):
        for broker in ("1", ""):
            alter(talk, resource(BROKER, broker), (SET, name, value), validate_only=True)
    node = resource(BROKER, "1")
    alter(talk, node, (SET, "sasl.kerberos.min.time.before.relogin", "58000"))
    describe(talk, node, ["sasl.kerberos.min.time.before.relogin"])
    alter(talk, node, (DELETE, "sasl.kerberos.min.time.before.relogin", None))


def an_unknown_broker_config(talk):
    alter(talk, resource(BROKER, "1"), (SET, "no.such.key", "1"), validate_only=True)


def list_config_resources(talk):
    talk.topic()
    talk.ask("ListConfigResources", 0)
    for kinds in ([], [TOPIC]):
        talk.ask_for_own("ListConfigResources", 1, "config_resources", "resource_name", resource_types=kinds)
    for kinds in ([BROKER], [16], [99]):
        talk.ask("ListConfigResources", 1, resource_types=kinds)


ALL = [describe_configs, incremental_alter_configs, alter_configs, broker_configs, an_unknown_broker_config,
       broker_configs_without_an_effect, list_config_resources]
