"""`confluent_rack.py BOOTSTRAP RACK TOPIC COUNT` prints the first values of partition 0, read from that rack."""
import sys

from confluent_kafka import Consumer, KafkaException, TopicPartition


def main(bootstrap, rack, topic, count):
    consumer = Consumer({"bootstrap.servers": bootstrap, "client.rack": rack, "group.id": "unused",
                         "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, 0, 0)])
    for _ in range(int(count)):
        message = consumer.poll()
        if message.error():
            raise KafkaException(message.error())
        print(message.value().decode())


if __name__ == "__main__":
    main(*sys.argv[1:])
