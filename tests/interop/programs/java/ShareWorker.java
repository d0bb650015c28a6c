import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** A member of a share group for Remote. ../../coordinators/remote.py describes its events. */
class ShareWorker {
  private final Queue<String> events = new ConcurrentLinkedQueue<>();
  private final FutureTask<Void> task;
  private volatile boolean isLeaving;
  private volatile boolean isStalling;

  ShareWorker(String bootstrap, String group, String topic) {
    var consumer = new KafkaShareConsumer<>(
        Map.<String, Object>of("bootstrap.servers", bootstrap, "group.id", group,
            "share.acknowledgement.mode", "explicit", "max.poll.records", 10),
        new StringDeserializer(), new StringDeserializer());
    task = new FutureTask<>(() -> {
      try (consumer) {
        consumer.subscribe(List.of(topic));
        while (!isLeaving) work(consumer);
      }
      return null;
    });
    new Thread(task).start();
  }

  private static AcknowledgeType verdict(ConsumerRecord<String, String> record) {
    if (record.value().startsWith("reject")) return AcknowledgeType.REJECT;
    boolean releases = record.value().startsWith("release") && record.deliveryCount().get() == 1;
    return releases ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT;
  }

  private void work(KafkaShareConsumer<String, String> consumer) throws InterruptedException {
    long began = System.nanoTime();
    ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(200));
    if (records.isEmpty()) return;
    if (isStalling) {
      records.forEach(record -> events.add("holds," + record.value()));
      Thread.sleep(Long.MAX_VALUE);
    }
    events.add("polled," + began);
    for (var record : records) {
      events.add("got," + record.value() + "," + record.deliveryCount().get());
      consumer.acknowledge(record, verdict(record));
    }
    consumer.commitSync().forEach((partition, error) -> {
      if (error.isPresent()) return;
      for (var record : records.records(partition.topicPartition())) {
        if (verdict(record) != AcknowledgeType.RELEASE) {
          events.add("finished," + record.value() + "," + System.nanoTime());
        }
      }
    });
  }

  String takeEvents() throws Exception {
    if (task.isDone()) task.get();
    var taken = new StringBuilder();
    for (String event; (event = events.poll()) != null;) taken.append(event).append(' ');
    return taken.toString();
  }

  void stall() {
    isStalling = true;
  }

  void leave() throws Exception {
    isLeaving = true;
    task.get();
  }
}
