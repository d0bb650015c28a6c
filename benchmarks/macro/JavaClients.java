// Java's producer and one group consumer at their defaults, under an open loop of keyed records.
//
//   java -cp 'KAFKA/libs/*' JavaClients.java HOST:PORT PARTITIONS SECONDS [TURNS]
//
// makes a topic, prints a line of JSON for each turn, and deletes the topic. Without arguments the
// program answers each line of its input with a line of JSON, so that one warm JVM serves all brokers:
//
//   rate RECORDS                   sets the records a second of later loads; 10,000 at first
//   group consumer|share|none      sets the kind of later clients' group; its id is the topic's name
//   open HOST:PORT TOPIC SECONDS   connects new clients, and loads them for SECONDS without a result
//   run TOPIC SECONDS              loads the topic's open clients, and gives the latencies
//   close TOPIC                    closes the topic's clients
//   idle HOST:PORT TOPIC           times endOffsets and close of a consumer whose fetch waits
//   performance ARGUMENT...        runs Kafka's ProducerPerformance; tabs separate a line's words
//   consume ARGUMENT...            runs Kafka's ConsumerPerformance
//   share ARGUMENT...              runs Kafka's ShareConsumerPerformance
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.tools.ConsumerPerformance;
import org.apache.kafka.tools.ProducerPerformance;
import org.apache.kafka.tools.ShareConsumerPerformance;

public class JavaClients {
  static final int RECORD_BYTES = 1024;
  static final int PATIENCE_SECONDS = 90;
  static volatile int recordsPerSecond = 10_000;
  static String groupKind = "consumer";

  /** The latencies of one stretch of load, by the records' numbers. Both count from the due time. */
  static final class Load {
    final long[] ackNs, endToEndNs;
    final CountDownLatch unsettled;
    final long startNs = System.nanoTime();
    volatile Exception failure;

    Load(double seconds) {
      int count = Math.max(1, (int) (seconds * recordsPerSecond));
      ackNs = new long[count];
      endToEndNs = new long[count];
      unsettled = new CountDownLatch(2 * count);
    }

    long dueNs(int number) {
      return startNs + number * (1_000_000_000L / recordsPerSecond);
    }

    void settle(long[] latenciesNs, int number) {
      if (latenciesNs[number] != 0) failure = new IllegalStateException("a record came twice");
      latenciesNs[number] = System.nanoTime() - dueNs(number);
      unsettled.countDown();
    }

    void await() throws Exception {
      for (int waited = 0; failure == null && !unsettled.await(1, TimeUnit.SECONDS); waited++) {
        if (waited == PATIENCE_SECONDS) throw new IllegalStateException("records are missing");
      }
      if (failure != null) throw failure;
    }

    static double percentileUs(long[] latenciesNs, int from, int percent) {
      long[] sorted = Arrays.copyOfRange(latenciesNs, from, latenciesNs.length);
      Arrays.sort(sorted);
      return sorted[(int) ((long) sorted.length * percent / 100)] / 1e3;
    }

    /** `final_lag_us` is how far the consumer was behind the acknowledgements in the last second. */
    String json() {
      int count = ackNs.length, lastSecond = Math.max(0, count - recordsPerSecond);
      return String.format(
          Locale.ROOT,
          "{\"operations\": %d, \"bytes\": %d, \"seconds\": %.4f, \"ack_p50_us\": %.0f, "
              + "\"ack_p99_us\": %.0f, \"end_to_end_p50_us\": %.0f, \"end_to_end_p99_us\": %.0f, "
              + "\"final_lag_us\": %.0f}",
          count, (long) count * RECORD_BYTES, (double) count / recordsPerSecond,
          percentileUs(ackNs, 0, 50), percentileUs(ackNs, 0, 99),
          percentileUs(endToEndNs, 0, 50), percentileUs(endToEndNs, 0, 99),
          percentileUs(endToEndNs, lastSecond, 50) - percentileUs(ackNs, lastSecond, 50));
    }
  }

  /** Java's two consumers have no common interface. */
  record Member(
      Function<Duration, ConsumerRecords<byte[], byte[]>> poll, Runnable wakeup, Runnable leave)
      implements AutoCloseable {
    @Override
    public void close() {
      leave.run();
    }
  }

  static Member joinConsumerGroup(Map<String, Object> configs, String topic) {
    var consumer =
        new KafkaConsumer<>(configs, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    consumer.subscribe(List.of(topic));
    long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
    while (consumer.assignment().isEmpty()) {
      if (System.nanoTime() > deadlineNs) throw new IllegalStateException("no group formed");
      consumer.poll(Duration.ofMillis(10));
    }
    // A new group starts at the end, and would skip the records sent before it has found the end.
    consumer.assignment().forEach(consumer::position);
    return new Member(consumer::poll, consumer::wakeup, consumer::close);
  }

  static Member assignAllPartitions(String broker, String topic) {
    var consumer = new KafkaConsumer<>(Map.of("bootstrap.servers", broker),
        new ByteArrayDeserializer(), new ByteArrayDeserializer());
    consumer.assign(consumer.partitionsFor(topic).stream()
        .map(each -> new TopicPartition(topic, each.partition())).toList());
    consumer.assignment().forEach(consumer::position);
    return new Member(consumer::poll, consumer::wakeup, consumer::close);
  }

  /** The group must have its start offsets already. */
  static Member joinShareGroup(Map<String, Object> configs, String topic) {
    var consumer =
        new KafkaShareConsumer<>(configs, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    consumer.subscribe(List.of(topic));
    return new Member(consumer::poll, consumer::wakeup, () -> {
      try (consumer) {
        consumer.commitSync(); // The close would release the last records to the next member.
      }
    });
  }

  /** A producer, and a consumer at the end of the topic. */
  static final class Clients implements AutoCloseable {
    final String topic;
    final KafkaProducer<byte[], byte[]> producer;
    final Member member;
    final Thread reader = new Thread(this::read, "consumer");
    final Random random = new Random(1);
    volatile Load load;

    Clients(String broker, String topic) {
      this.topic = topic;
      producer = new KafkaProducer<>(
          Map.of("bootstrap.servers", broker), new ByteArraySerializer(), new ByteArraySerializer());
      producer.partitionsFor(topic);
      Map<String, Object> configs = Map.of("bootstrap.servers", broker, "group.id", topic);
      member = switch (groupKind) {
        case "share" -> joinShareGroup(configs, topic);
        case "none" -> assignAllPartitions(broker, topic);
        case "consumer" -> joinConsumerGroup(configs, topic);
        default -> throw new IllegalArgumentException("no kind of group " + groupKind);
      };
      reader.setDaemon(true);
      reader.start();
    }

    void read() {
      try (member) {
        while (true) {
          for (var record : member.poll.apply(Duration.ofSeconds(1))) {
            load.settle(load.endToEndNs, ByteBuffer.wrap(record.value()).getInt());
          }
        }
      } catch (WakeupException closing) {
        for (Throwable failedLeave : closing.getSuppressed()) failedLeave.printStackTrace();
      } catch (RuntimeException failure) {
        load.failure = failure;
      }
    }

    /** Returns once every record is acknowledged and consumed. */
    Load run(double seconds) throws Exception {
      byte[] value = new byte[RECORD_BYTES];
      random.nextBytes(value);
      Load started = load = new Load(seconds);
      for (int next = 0; next < started.ackNs.length && started.failure == null; next++) {
        int number = next;
        while (System.nanoTime() < started.dueNs(number)) {
          LockSupport.parkNanos(started.dueNs(number) - System.nanoTime());
        }
        ByteBuffer.wrap(value).putInt(number); // `send` copies the value before it returns.
        byte[] key = ("key-" + random.nextInt(1_000_000)).getBytes(StandardCharsets.US_ASCII);
        producer.send(new ProducerRecord<>(topic, key, value), (stored, failure) -> {
          if (failure != null) started.failure = failure;
          started.settle(started.ackNs, number);
        });
      }
      started.await();
      return started;
    }

    @Override
    public void close() throws InterruptedException {
      member.wakeup.run();
      producer.close(Duration.ofSeconds(5));
      reader.join();
    }
  }

  static String timeIdleConsumer(String broker, String topic) {
    var consumer = new KafkaConsumer<>(Map.of("bootstrap.servers", broker),
        new ByteArrayDeserializer(), new ByteArrayDeserializer());
    var partitions = List.of(new TopicPartition(topic, 0));
    consumer.assign(partitions);
    consumer.position(partitions.get(0));
    Function<Runnable, Long> timeUs = call -> {
      consumer.poll(Duration.ofMillis(250)); // half of a fetch's wait
      long startNs = System.nanoTime();
      call.run();
      return (System.nanoTime() - startNs) / 1000;
    };
    return String.format(Locale.ROOT, "{\"endOffsets_us\": %d, \"close_us\": %d}",
        timeUs.apply(() -> consumer.endOffsets(partitions)), timeUs.apply(consumer::close));
  }

  static void runProducerPerformance(String[] arguments) throws Exception {
    // The tool's `main` may end the JVM.
    Method start = ProducerPerformance.class.getDeclaredMethod("start", String[].class);
    start.setAccessible(true);
    start.invoke(new ProducerPerformance(), (Object) arguments);
  }

  static void serveCommands() throws Exception {
    PrintStream answers = System.out;
    System.setOut(new PrintStream(OutputStream.nullOutputStream())); // The tools' progress
    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
    Map<String, Clients> clientsByTopic = new HashMap<>();
    for (String line; (line = commands.readLine()) != null; ) {
      String[] words = line.split("\t");
      String answer = "{}";
      switch (words[0]) {
        case "rate" -> recordsPerSecond = Integer.parseInt(words[1]);
        case "group" -> groupKind = words[1];
        case "open" -> {
          Clients clients = new Clients(words[1], words[2]);
          clientsByTopic.put(words[2], clients);
          clients.run(Double.parseDouble(words[3]));
        }
        case "run" -> answer = clientsByTopic.get(words[1]).run(Double.parseDouble(words[2])).json();
        case "close" -> clientsByTopic.remove(words[1]).close();
        case "idle" -> answer = timeIdleConsumer(words[1], words[2]);
        case "performance" -> runProducerPerformance(Arrays.copyOfRange(words, 1, words.length));
        case "consume" -> ConsumerPerformance.main(Arrays.copyOfRange(words, 1, words.length));
        case "share" -> ShareConsumerPerformance.main(Arrays.copyOfRange(words, 1, words.length));
        default -> throw new IllegalArgumentException("no command " + words[0]);
      }
      answers.println(answer);
    }
  }

  static void runTurns(String broker, int partitions, double seconds, int turns) throws Exception {
    String topic = "everyday-" + ProcessHandle.current().pid();
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker))) {
      admin.createTopics(List.of(new NewTopic(topic, Optional.of(partitions), Optional.empty())))
          .all().get();
      try (Clients clients = new Clients(broker, topic)) {
        for (int turn = 0; turn < turns; turn++) System.out.println(clients.run(seconds).json());
      } finally {
        admin.deleteTopics(List.of(topic)).all().get();
      }
    }
  }

  public static void main(String[] arguments) throws Exception {
    System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", "error");
    if (arguments.length == 0) {
      serveCommands();
    } else if (arguments.length == 3 || arguments.length == 4) {
      runTurns(arguments[0], Integer.parseInt(arguments[1]), Double.parseDouble(arguments[2]),
          arguments.length == 4 ? Integer.parseInt(arguments[3]) : 1);
    } else {
      System.err.println("usage: JavaClients.java HOST:PORT PARTITIONS SECONDS [TURNS]");
      System.exit(2);
    }
  }
}
