import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;

/** Runs Kafka clusters in one JVM. Each input line stops the current servers, and lists the next ones' config files. */
public class KafkaHost {
  public static void main(String[] args) throws Exception {
    Thread.currentThread().setUncaughtExceptionHandler(KafkaHost::fail);
    var servers = new ArrayList<KafkaRaftServer>();
    var requests = new BufferedReader(new InputStreamReader(System.in));
    System.out.println("done");
    for (String line; (line = requests.readLine()) != null; System.out.println("done")) {
      concurrently(servers, KafkaRaftServer::shutdown);
      servers.clear();
      for (String file : line.split("\t")) {
        servers.add(new KafkaRaftServer(KafkaConfig.fromProps(Utils.loadProps(file), false), Time.SYSTEM));
      }
      concurrently(servers, KafkaRaftServer::startup); // each server waits for the quorum
    }
    Runtime.getRuntime().halt(0);
  }

  static void concurrently(List<KafkaRaftServer> servers, Consumer<KafkaRaftServer> action) throws Exception {
    var threads = servers.stream().map(server -> new Thread(() -> action.accept(server))).toList();
    for (Thread thread : threads) {
      thread.setUncaughtExceptionHandler(KafkaHost::fail);
      thread.start();
    }
    for (Thread thread : threads) thread.join();
  }

  static void fail(Thread thread, Throwable error) {
    error.printStackTrace();
    Runtime.getRuntime().halt(1);
  }
}
