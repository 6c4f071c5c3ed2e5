import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.connect.cli.ConnectDistributed;
import org.apache.kafka.connect.runtime.Connect;

/** A worker of Kafka Connect, distributed, against $BOOTSTRAP: it copies a file through a topic (../README.md). */
public class CopyFile {
  static final String STRINGS = "org.apache.kafka.connect.storage.StringConverter";

  static Connect<?> start() {
    // -1: as many replicas as the cluster gives by default. Connect asks for three, which one node of Kafka refuses.
    return new ConnectDistributed().startConnect(new HashMap<>(Map.ofEntries(
        Map.entry("bootstrap.servers", System.getenv("BOOTSTRAP")),
        Map.entry("group.id", "connect"),
        Map.entry("listeners", "http://127.0.0.1:0"),
        Map.entry("plugin.discovery", "service_load"),
        Map.entry("key.converter", STRINGS),
        Map.entry("value.converter", STRINGS),
        Map.entry("config.storage.topic", "connect-configs"),
        Map.entry("offset.storage.topic", "connect-offsets"),
        Map.entry("status.storage.topic", "connect-status"),
        Map.entry("config.storage.replication.factor", "-1"),
        Map.entry("offset.storage.replication.factor", "-1"),
        Map.entry("status.storage.replication.factor", "-1"))));
  }

  static void add(Connect<?> worker, String connector, String topicSetting, Path file) throws Exception {
    URI address = worker.rest().serverUrl().resolve("connectors/" + connector + "/config");
    String settings = "{\"connector.class\": \"%s\", \"%s\": \"copied\", \"file\": \"%s\"}".formatted(connector, topicSetting, file);
    var request = HttpRequest.newBuilder(address).header("Content-Type", "application/json")
                      .PUT(HttpRequest.BodyPublishers.ofString(settings)).build();
    var response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != 201) throw new AssertionError(connector + ": " + response.body());
  }

  static void appendAndExpectCopy(Path from, Path to, String word) throws Exception {
    List<String> lines = IntStream.range(0, 1000).mapToObj(number -> word + " " + number).toList();
    Files.write(from, lines, StandardOpenOption.APPEND);
    long deadline = System.currentTimeMillis() + 120_000;
    while (Files.mismatch(from, to) != -1) {
      if (System.currentTimeMillis() > deadline) throw new AssertionError(to + " differs from " + from);
      Thread.sleep(200);
    }
  }

  static void check() throws Exception {
    Path from = Files.createTempFile(Path.of("."), "from", ".txt");
    Path to = Files.createTempFile(Path.of("."), "to", ".txt");
    Connect<?> worker = start();
    add(worker, "FileStreamSource", "topic", from);
    add(worker, "FileStreamSink", "topics", to);
    appendAndExpectCopy(from, to, "first");
    System.out.println("ok copy");
    worker.stop();

    // The connectors and their positions come from the cluster: no line is copied twice.
    worker = start();
    appendAndExpectCopy(from, to, "second");
    worker.stop();
    System.out.println("ok restart");
  }

  public static void main(String[] ignored) {
    try {
      check();
    } catch (Throwable failure) {
      failure.printStackTrace();
      System.exit(1);  // the worker's threads would go on
    }
    System.exit(0);
  }
}
