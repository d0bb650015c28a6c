import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/** WordCount BOOTSTRAP STATE_DIRECTORY PROTOCOL: writes WORD=COUNT to `counts` for each word in `lines`. */
public class WordCount {
  public static void main(String[] arguments) {
    var builder = new StreamsBuilder();
    builder.<String, String>stream("lines")
        .flatMapValues(line -> List.of(line.split(" ")))
        .groupBy((key, word) -> word)
        .count(Materialized.as(Stores.inMemoryKeyValueStore("words")))
        .toStream()
        .mapValues((word, count) -> word + "=" + count)
        .to("counts");
    var config = new HashMap<String, Object>(Map.of(
        "bootstrap.servers", arguments[0], "state.dir", arguments[1], "application.id", "word-count",
        "processing.guarantee", "exactly_once_v2",
        "default.key.serde", Serdes.StringSerde.class, "default.value.serde", Serdes.StringSerde.class,
        // Without a cache every single count is written, so a lost or repeated word shows.
        "statestore.cache.max.bytes", 0,
        "commit.interval.ms", 1000, "group.protocol", arguments[2]));
    if (arguments[2].equals("classic")) {
      config.putAll(Map.of("session.timeout.ms", 6000, "heartbeat.interval.ms", 500));
    }
    new KafkaStreams(builder.build(), new StreamsConfig(config)).start();
  }
}
