import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The workload of ../../cluster/workload.py with the Java client. */
public class Workload {
  private static final int PARTITIONS = 3;

  private final String bootstrap;
  private final String plain;
  private final String ledger;
  private volatile boolean isWriting = true;
  private volatile boolean isReading = true;

  private Workload(String bootstrap, String name) {
    this.bootstrap = bootstrap;
    plain = name + "-plain";
    ledger = name + "-ledger";
  }

  private static void note(Object... words) {
    System.out.println(Arrays.stream(words).map(String::valueOf).collect(Collectors.joining(" ")).replace('\n', ' '));
  }

  private Map<String, Object> config(Map<String, Object> own) {
    Map<String, Object> config = new HashMap<>(Map.of(
        "bootstrap.servers", bootstrap, "request.timeout.ms", 3000, "metadata.max.age.ms", 2000,
        "socket.connection.setup.timeout.ms", 3000, "socket.connection.setup.timeout.max.ms", 3000));
    config.putAll(own);
    return config;
  }

  private KafkaProducer<String, String> newProducer(Map<String, Object> own) {
    var config = config(own);
    config.put("delivery.timeout.ms", 600_000);
    return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }

  private KafkaConsumer<String, String> newConsumer(Map<String, Object> own) {
    return new KafkaConsumer<>(config(own), new StringDeserializer(), new StringDeserializer());
  }

  private Void produce() throws InterruptedException {
    try (var producer = newProducer(Map.of())) {
      for (int number = 0; isWriting; ++number, Thread.sleep(10)) {
        String value = String.valueOf(number);
        producer.send(new ProducerRecord<>(plain, number % PARTITIONS, null, value), (place, error) -> {
          if (error == null) {
            note("acked", place.partition(), place.offset(), value);
          } else {
            note("failed", "producer", error);
          }
        });
      }
    }
    return null;
  }

  private static void retried(Runnable call) {
    while (true) {
      try {
        call.run();
        return;
      } catch (TimeoutException error) {
        note("retried", error);
      }
    }
  }

  private Void transact(String name) throws InterruptedException {
    try (var producer = newProducer(Map.of("transactional.id", name, "transaction.timeout.ms", 600_000));
         var group = newConsumer(Map.of("group.id", name))) {
      retried(producer::initTransactions);
      for (int number = 1; isWriting; ++number, Thread.sleep(200)) {
        try {
          producer.beginTransaction();
          for (int partition = 0; partition < PARTITIONS; ++partition) {
            producer.send(new ProducerRecord<>(ledger, partition, null, name + ":" + number));
          }
          var offsets = Map.of(new TopicPartition(plain, 0), new OffsetAndMetadata(number));
          retried(() -> producer.sendOffsetsToTransaction(offsets, group.groupMetadata()));
          if (number % 4 != 0) {
            retried(producer::commitTransaction);
            note("committed", name, number);
            continue;
          }
          producer.flush();
        } catch (KafkaException error) {
          note("disturbed", name, error, error.getCause());  // After a fatal error the abort throws too.
        }
        retried(producer::abortTransaction);
        note("aborted", name, number);
      }
    }
    return null;
  }

  private Void consume(String group, String protocol) {
    Map<String, Object> own = new HashMap<>(Map.of(
        "group.id", group, "group.protocol", protocol, "enable.auto.commit", false, "auto.offset.reset", "earliest",
        "isolation.level", "read_committed", "fetch.min.bytes", 1000, "fetch.max.wait.ms", 200));
    if (protocol.equals("classic")) own.putAll(Map.of("heartbeat.interval.ms", 500, "session.timeout.ms", 10_000));
    try (var consumer = newConsumer(own)) {
      consumer.subscribe(List.of(plain, ledger));
      while (isReading) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        try {
          for (var record : consumer.poll(Duration.ofMillis(300))) {
            note("read", group, record.topic(), record.partition(), record.offset(), record.value());
            var place = new TopicPartition(record.topic(), record.partition());
            offsets.put(place, new OffsetAndMetadata(record.offset() + 1));
          }
          consumer.commitSync(offsets);
          offsets.forEach((place, saved) -> note("saved", group, place.topic(), place.partition(), saved.offset()));
        } catch (CommitFailedException | RebalanceInProgressException | RetriableException error) {
          note("retried", group, error);
        }
      }
    }
    return null;
  }

  private static Thread start(Callable<Void> work) {
    var thread = new Thread(() -> {
      try {
        work.call();
      } catch (Exception error) {
        note("failed", error, error.getCause());
      }
    });
    thread.start();
    return thread;
  }

  public static void main(String[] arguments) throws Exception {
    String name = arguments[1];
    var workload = new Workload(arguments[0], name);
    List<Thread> writers = new ArrayList<>(List.of(start(workload::produce)));
    List<Thread> readers = new ArrayList<>();
    for (String letter : List.of("A", "B", "C")) {
      writers.add(start(() -> workload.transact(name + "-writer-" + letter)));
      readers.add(start(() -> workload.consume(name + "-reader-" + letter, letter.equals("B") ? "consumer" : "classic")));
    }
    var input = new BufferedReader(new InputStreamReader(System.in));
    if (input.readLine() == null) System.exit(0);
    workload.isWriting = false;
    for (Thread writer : writers) writer.join();
    note("written");
    if (input.readLine() == null) System.exit(0);
    workload.isReading = false;
    for (Thread reader : readers) reader.join();
    note("closed");
    System.exit(0);
  }
}
