import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Map;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * CopyOnce INPUT OUTPUT CHECKPOINTS: Flink in one JVM with its exactly-once sink, for ../python/exactly_once.py. It goes on from the
 * newest checkpoint, whose transactions it commits with the producer ids and epochs of the killed process.
 */
public class CopyOnce {
  static Configuration settings(Path checkpoints) throws Exception {
    var settings = Configuration.fromMap(Map.of(
        "execution.checkpointing.interval", "1 s", "execution.checkpointing.dir", checkpoints.toUri().toString(),
        "execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION", "io.tmp.dirs", checkpoints.toString()));
    for (String address : new String[] {"rest.address", "rest.bind-address", "jobmanager.rpc.address", "jobmanager.bind-host",
                                        "taskmanager.host", "taskmanager.bind-host"}) {
      settings.setString(address, "127.0.0.1");
    }
    try (var files = Files.walk(checkpoints)) {
      files.filter(file -> file.endsWith("_metadata"))
          .max(Comparator.comparingLong(file -> file.toFile().lastModified()))
          .ifPresent(file -> settings.setString("execution.state-recovery.path", file.getParent().toUri().toString()));
    }
    return settings;
  }

  public static void main(String[] arguments) throws Exception {
    String servers = System.getenv("BOOTSTRAP");
    var source = KafkaSource.<String>builder().setBootstrapServers(servers).setTopics(arguments[0]).setGroupId("flink")
        .setValueOnlyDeserializer(new SimpleStringSchema()).build();
    var records = KafkaRecordSerializationSchema.<String>builder().setTopic(arguments[1])
        .setKeySerializationSchema(new SimpleStringSchema()).setValueSerializationSchema(new SimpleStringSchema()).build();
    // Flink's default timeout, an hour, is more than a broker allows by default.
    var sink = KafkaSink.<String>builder().setBootstrapServers(servers).setRecordSerializer(records)
        .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE).setTransactionalIdPrefix("flink")
        .setProperty("transaction.timeout.ms", "900000").build();
    var flink = StreamExecutionEnvironment.createLocalEnvironment(2, settings(Path.of(arguments[2])));
    flink.fromSource(source, WatermarkStrategy.noWatermarks(), "numbers").sinkTo(sink);
    flink.execute();
  }
}
