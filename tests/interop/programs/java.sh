#!/bin/sh
# The application of ../applications.py with the console tools of Apache Kafka in $KAFKA_BIN.
case $1 in
  produce) exec "$KAFKA_BIN/kafka-console-producer.sh" --bootstrap-server "$2" --topic "$3" --reader-property parse.key=true ;;
  consume) exec "$KAFKA_BIN/kafka-console-consumer.sh" --bootstrap-server "$2" --topic "$3" --group "$4" --from-beginning ;;
esac
