import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The program of ../../secured/matrix.py with Java's clients. A secret's file holds properties. */
public record Attempts(Map<String, Object> settings, String topic) {
  static final int RECORD_COUNT = 100;
  static final int RENEWAL_COUNT = 2;

  KafkaProducer<String, String> producer() {
    return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
  }

  KafkaConsumer<String, String> consumer() {
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    return consumer;
  }

  List<String> write(KafkaProducer<String, String> producer, int first) throws Exception {
    var values = IntStream.range(first, first + RECORD_COUNT).mapToObj(Integer::toString).toList();
    var answers = new ArrayList<Future<?>>();
    for (String value : values) {
      var answer = producer.send(new ProducerRecord<>(topic, value));
      if (answer.isDone()) answer.get(); // Each further send would wait for the same refusal.
      answers.add(answer);
    }
    for (var answer : answers) answer.get();
    return values;
  }

  static List<String> read(KafkaConsumer<String, String> consumer) {
    var values = new ArrayList<String>();
    while (values.size() < RECORD_COUNT) {
      consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.add(record.value()));
    }
    consumer.commitSync();
    return values;
  }

  static boolean hasRenewed(Map<MetricName, ? extends Metric> metrics) {
    return metrics.values().stream()
        .filter(metric -> metric.metricName().name().equals("successful-reauthentication-total"))
        .anyMatch(metric -> (double) metric.metricValue() >= RENEWAL_COUNT);
  }

  List<String> produce() throws Exception {
    try (var producer = producer()) {
      return write(producer, 0);
    }
  }

  List<String> consume() {
    try (var consumer = consumer()) {
      return read(consumer);
    }
  }

  /** Passes records without a pause until both clients have logged in again on open connections. */
  List<String> renew() throws Exception {
    settings.put("batch.size", 150); // Small batches keep several requests in flight.
    // A starved producer can overlook the answer to its SaslHandshake: see engine/docs/sasl.md.
    settings.put("request.timeout.ms", 5000);
    var values = new ArrayList<String>();
    try (var producer = producer(); var consumer = consumer()) {
      do {
        write(producer, values.size());
        values.addAll(read(consumer));
      } while (!hasRenewed(producer.metrics()) || !hasRenewed(consumer.metrics()));
    }
    return values;
  }

  static String outcome(String bootstrap, String line) {
    String[] words = line.split(" ");
    String action = words[0], path = words[2], topic = words[3];
    var settings = new HashMap<String, Object>(
        Map.of("bootstrap.servers", bootstrap, "group.id", topic, "auto.offset.reset", "earliest"));
    try {
      for (String property : Files.readAllLines(Path.of(path))) {
        String[] parts = property.split("=", 2);
        settings.put(parts[0], parts[1]);
      }
      var attempts = new Attempts(settings, topic);
      return "ok " + String.join(" ", switch (action) {
        case "produce" -> attempts.produce();
        case "consume" -> attempts.consume();
        case "renew" -> attempts.renew();
        default -> throw new IllegalArgumentException("no action is named " + action);
      });
    } catch (Exception error) {
      return "failed " + error + ", caused by " + error.getCause();
    }
  }

  public static void main(String[] arguments) throws Exception {
    var threads = Executors.newCachedThreadPool();
    var outcomes = new String(System.in.readAllBytes()).lines()
        .map(line -> threads.submit(() -> outcome(arguments[0], line)))
        .toList();
    for (var outcome : outcomes) System.out.println(outcome.get());
    threads.shutdown();
  }
}
