import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.utils.internals.Exit;
import org.apache.kafka.tools.consumer.ConsoleConsumer;
import org.apache.kafka.tools.consumer.ConsoleShareConsumer;

/** Runs Kafka's tools one after the other in one JVM, for kafka_tools.py: a line of JSON in, a line of JSON out. */
public class RunTools {
  public record Call(String main, String[] arguments, String input) {}

  public record Outcome(int code, String output, String errors) {}

  static class Exited extends Error {
    Exited() { super("the tool has exited", null, false, false); }
  }

  static Outcome run(Call call) throws Exception {
    var output = new ByteArrayOutputStream();
    var errors = new ByteArrayOutputStream();
    System.setIn(new ByteArrayInputStream(call.input().getBytes(UTF_8)));
    System.setOut(new PrintStream(output, true, UTF_8));
    System.setErr(new PrintStream(errors, true, UTF_8));
    List<Integer> codes = new ArrayList<>();  // the first counts: a tool may catch Exited and exit again
    List<Runnable> hooks = new ArrayList<>();
    Exit.setExitProcedure((code, message) -> {
      codes.add(code);
      throw new Exited();
    });
    Exit.setShutdownHookAdder((name, hook) -> hooks.add(hook));
    for (var consumer : List.of(ConsoleConsumer.class, ConsoleShareConsumer.class)) {
      var consumed = consumer.getDeclaredField("messageCount");  // static, and compared with --max-messages
      consumed.setAccessible(true);
      consumed.setInt(null, 0);
    }
    try {
      Class.forName(call.main()).getMethod("main", String[].class).invoke(null, (Object) call.arguments());
    } catch (InvocationTargetException thrown) {
      if (!(thrown.getCause() instanceof Exited)) thrown.getCause().printStackTrace();
      codes.add(1);
    }
    hooks.forEach(Runnable::run);
    return new Outcome(codes.isEmpty() ? 0 : codes.get(0), output.toString(UTF_8), errors.toString(UTF_8));
  }

  public static void main(String[] ignored) throws Exception {
    var json = new ObjectMapper();
    var calls = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    var answers = new PrintStream(System.out, true, UTF_8);
    for (String line; (line = calls.readLine()) != null;) {
      answers.println(json.writeValueAsString(run(json.readValue(line, Call.class))));
    }
    System.exit(0);  // a tool may have left threads
  }
}
