import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.KeyValueStore;

/**
 * CountOnce INPUT OUTPUT STATE KEYS: Kafka Streams with exactly_once_v2, for ../python/exactly_once.py. It counts the numbers from 0 by
 * their remainder, and makes a number of each count again. So the same numbers come out only if no count is lost or made twice.
 */
public class CountOnce {
  public static void main(String[] arguments) {
    int keys = Integer.parseInt(arguments[3]);
    var builder = new StreamsBuilder();
    builder.<String, String>stream(arguments[0])
        .groupBy((key, number) -> String.valueOf(Long.parseLong(number) % keys))
        .count(Materialized.<String, Long, KeyValueStore<Bytes, byte[]>>as("counts")
                   .withCachingDisabled()
                   .withLoggingEnabled(Map.of("segment.ms", "1000", "max.compaction.lag.ms", "2000")))
        .toStream()
        .mapValues((remainder, count) -> String.valueOf(Long.parseLong(remainder) + keys * (count - 1)))
        .to(arguments[1]);
    var settings = new Properties();
    settings.putAll(Map.of("bootstrap.servers", System.getenv("BOOTSTRAP"), "application.id", "count-once",
                           "processing.guarantee", "exactly_once_v2", "state.dir", arguments[2], "session.timeout.ms", 10_000,
                           "default.key.serde", Serdes.StringSerde.class, "default.value.serde", Serdes.StringSerde.class));
    var streams = new KafkaStreams(builder.build(), settings);
    streams.setStateListener((state, before) -> {
      if (state == KafkaStreams.State.ERROR) Runtime.getRuntime().halt(1);
    });
    streams.start();
  }
}
