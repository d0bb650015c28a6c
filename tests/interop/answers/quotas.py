"""Conversations about client quotas. Every quota names an entity that no other conversation uses."""
import kafka_wire as wire
from messages import Client

PRODUCE, FETCH, CONNECT = "producer_byte_rate", "consumer_byte_rate", "connection_creation_rate"
NAME, DEFAULT, ANY = range(3)


def entry(entity, *quotas):
    """`entity` is {type: name}, and each quota is (key, value). The value None removes the quota."""
    return dict(entity=[dict(entity_type=kind, entity_name=name) for kind, name in entity.items()],
                ops=[dict(key=key, value=value or 0, remove=value is None) for key, value in quotas])


def ask(talk, api, version, **fields):
    """Names each entry by its entity, because Kafka answers in the order of hash maps."""
    answer = talk.client.call(api, version, **fields)
    for each in answer["entries"] or []:
        each["name"] = ",".join(sorted("{entity_type}={entity_name}".format(**part) for part in each.pop("entity")))
    talk.note(api, version, answer)


def alter(talk, *entries, version=1, **fields):
    ask(talk, "AlterClientQuotas", version, entries=list(entries), **fields)


def describe(talk, *components, version=1, strict=False):
    ask(talk, "DescribeClientQuotas", version, strict=strict,
        components=[dict(entity_type=kind, match_type=how, match=name) for kind, how, name in components])


def quotas_are_set_found_and_removed(talk):
    name = talk.name
    entities = [{"user": name}, {"client-id": name}, {"user": name, "client-id": None},
                {"user": None, "client-id": name}, {"user": name, "client-id": name}]
    for version, rate, share in ((0, 1000, 0.5), (1, 1 << 40, None), (1, None, None)):
        alter(talk, *(entry(entity, (FETCH, rate), ("request_percentage", share)) for entity in entities),
              entry({"ip": "127.0.0.77"}, (CONNECT, rate and 5)), version=version)
        alter(talk, entry(entities[0], (PRODUCE, 1)), validate_only=True)
        talk.settle()
        for components in ([], [("user", NAME, name)], [("user", DEFAULT, None)], [("client-id", ANY, None)],
                           [("user", ANY, None), ("client-id", NAME, name)], [("ip", ANY, None)], [("user", NAME, "")]):
            for strict in (False, True):
                describe(talk, *components, version=version, strict=strict)


def wrong_quotas(talk):
    user, ip = {"user": talk.name}, {"ip": "127.0.0.78"}
    for quotas in ([], [(PRODUCE, 0)], [(PRODUCE, -1)], [(PRODUCE, 1.5)], [(FETCH, 1e30)], [("unknown", 1)],
                   [("unknown", None)], [(PRODUCE, 1), (PRODUCE, 2)], [(PRODUCE, 1), (CONNECT, 1)],
                   [(CONNECT, 1 << 31)], [("request_percentage", 0)]):
        alter(talk, entry(user, *quotas), entry(ip, *quotas))
    for entity in ({}, {"group": "g"}, {"user": ""}, {"client-id": ""}, user | ip):
        alter(talk, entry(entity, (PRODUCE, 1)))
    alter(talk)
    alter(talk, entry(user, (PRODUCE, 1)), entry(user, (FETCH, 1)), validate_only=True)
    talk.settle()
    for components in ([], [("user", NAME, None)], [("user", DEFAULT, "a")], [("user", ANY, "a")], [("user", 3, None)],
                       [("", ANY, None)], [("group", ANY, None)], [("user", ANY, None)] * 2,
                       [("user", ANY, None), ("ip", ANY, None)]):
        describe(talk, *components)


def clients_over_their_quotas_are_throttled(talk):
    def ask_as_limited(api, version, **fields):
        with Client(talk.broker.port) as client:  # The previous connection is muted.
            client.client_id = talk.name
            answer = client.call(api, version, timeout_ms=60000, **fields)
        for each in answer.get("topics", []):
            del each["configs"]
        # The times shrink with the clock, so they are compared in thousands of seconds.
        talk.note(api, version, answer | dict(throttle_time_ms=round(answer["throttle_time_ms"], -6)))

    (topic, _), entity = talk.topic(), {"client-id": talk.name}
    alter(talk, entry(entity, (PRODUCE, 10), ("controller_mutation_rate", 0.001)))
    talk.settle()
    records = [dict(index=0, records=wire.batch([(None, bytes(30000))]))]
    ask_as_limited("Produce", 9, transactional_id=None, acks=1, topic_data=[dict(name=topic, partition_data=records)])
    for suffix in ("-admitted", "-refused"):
        ask_as_limited("CreateTopics", 7, topics=[dict(name=topic + suffix, num_partitions=2, replication_factor=1)])
    ask_as_limited("CreatePartitions", 3, topics=[dict(name=topic, count=2, assignments=None)])
    ask_as_limited("DeleteTopics", 5, topic_names=[topic])
    alter(talk, entry(entity, (PRODUCE, None), ("controller_mutation_rate", None)))
    talk.settle()


ALL = [quotas_are_set_found_and_removed, wrong_quotas, clients_over_their_quotas_are_throttled]
