import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Obeys the commands of ../../coordinators/remote.py with the Java client. */
public class Remote {
  private static final Duration POLL = Duration.ofMillis(200);

  private final String bootstrap;
  private final Map<String, KafkaProducer<String, String>> producers = new HashMap<>();
  private final Map<String, Member> members = new HashMap<>();
  private final Map<String, ShareWorker> workers = new HashMap<>();

  private static class Member {
    final Queue<String> values = new ConcurrentLinkedQueue<>();
    final FutureTask<Void> task;
    volatile boolean isLeaving;

    Member(KafkaConsumer<String, String> consumer) {
      task = new FutureTask<>(() -> {
        try (consumer) {
          while (!isLeaving) consumer.poll(POLL).forEach(record -> values.add(record.value()));
        }
      }, null);
      new Thread(task).start();
    }
  }

  private Remote(String bootstrap) {
    this.bootstrap = bootstrap;
  }

  private KafkaProducer<String, String> newProducer(String id, String timeoutMs) {
    var producer = new KafkaProducer<>(
        Map.of("bootstrap.servers", bootstrap, "transactional.id", id, "transaction.timeout.ms", timeoutMs),
        new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    return producer;
  }

  private KafkaConsumer<String, String> newConsumer(String protocol, String group, String subscription,
                                                    String instance, boolean commits) {
    Map<String, Object> config = new HashMap<>(Map.of(
        "bootstrap.servers", bootstrap, "group.protocol", protocol, "group.id", group,
        "isolation.level", "read_committed", "auto.offset.reset", "earliest",
        "enable.auto.commit", commits, "auto.commit.interval.ms", 200));
    if (protocol.equals("classic")) config.put("heartbeat.interval.ms", 200);
    if (instance != null) config.put("group.instance.id", instance);
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    if (subscription.startsWith("^")) {
      consumer.subscribe(new SubscriptionPattern(subscription));
    } else {
      consumer.subscribe(List.of(subscription));
    }
    return consumer;
  }

  private static void send(KafkaProducer<String, String> producer, String topic, List<String> values)
      throws Exception {
    List<Future<?>> answers = new ArrayList<>();
    for (String value : values) answers.add(producer.send(new ProducerRecord<>(topic, value, value)));
    for (Future<?> answer : answers) answer.get();
  }

  private void copy(String protocol, String group, String from, String to, int count, boolean commits)
      throws Exception {
    try (var consumer = newConsumer(protocol, group, from, null, false);
         var producer = newProducer(group, "900000")) {
      List<String> values = new ArrayList<>();
      Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
      while (values.size() < count) {
        var records = consumer.poll(POLL);
        records.forEach(record -> values.add(record.value()));
        offsets.putAll(records.nextOffsets());
      }
      producer.beginTransaction();
      send(producer, to, values);
      producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
      if (commits) {
        producer.commitTransaction();
      } else {
        producer.abortTransaction();
      }
    }
  }

  private String obey(List<String> words) throws Exception {
    String name = words.get(1);
    switch (words.get(0)) {
      case "start" -> producers.put(name, newProducer(words.get(2), words.get(3)));
      case "begin" -> producers.get(name).beginTransaction();
      case "send" -> send(producers.get(name), words.get(2), words.subList(3, words.size()));
      case "commit" -> producers.get(name).commitTransaction();
      case "abort" -> producers.get(name).abortTransaction();
      case "close" -> producers.remove(name).close(Duration.ZERO);
      case "copy" -> copy(words.get(1), words.get(2), words.get(3), words.get(4),
          Integer.parseInt(words.get(5)), words.get(6).equals("commit"));
      case "join" -> members.put(name, new Member(
          newConsumer(words.get(2), words.get(3), words.get(4), words.size() > 5 ? words.get(5) : null, true)));
      case "received" -> {
        Member member = members.get(name);
        if (member.task.isDone()) member.task.get();
        return String.join(" ", member.values);
      }
      case "leave" -> {
        members.get(name).isLeaving = true;
        members.get(name).task.get();
      }
      case "work" -> workers.put(name, new ShareWorker(bootstrap, words.get(2), words.get(3)));
      case "events" -> {
        return workers.get(name).takeEvents();
      }
      case "stall" -> workers.get(name).stall();
      case "retire" -> workers.get(name).leave();
      default -> throw new IllegalArgumentException("unknown command");
    }
    return "";
  }

  public static void main(String[] arguments) throws Exception {
    var remote = new Remote(arguments[1]);
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null;) {
      try {
        System.out.println("ok " + remote.obey(List.of(line.split(" "))));
      } catch (Exception error) {
        System.out.println(("error " + error + " " + error.getCause()).replace('\n', ' '));
      }
    }
    System.exit(0);
  }
}
