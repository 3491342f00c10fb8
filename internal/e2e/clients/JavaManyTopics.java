import java.io.FileReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.ThrottlingQuotaExceededException;

/** Creates 100 topics at once, which exceeds a quota. Arguments: --bootstrap-server ADDRESS --command-config FILE. */
public class JavaManyTopics {
    public static void main(String[] args) throws Exception {
        Properties settings = new Properties();
        settings.load(new FileReader(args[3]));
        settings.put("bootstrap.servers", args[1]);
        List<NewTopic> all = new ArrayList<>(), refused = new ArrayList<>();
        for (int i = 0; i < 100; i++) all.add(new NewTopic("many-" + i, 1, (short) 1));
        try (Admin admin = Admin.create(settings)) {
            long began = System.nanoTime();
            var first = admin.createTopics(all, new CreateTopicsOptions().retryOnQuotaViolation(false)).values();
            for (NewTopic topic : all) {
                try {
                    first.get(topic.name()).get();
                } catch (ExecutionException e) {
                    if (!(e.getCause() instanceof ThrottlingQuotaExceededException)) throw e;
                    refused.add(topic);
                }
            }
            admin.createTopics(refused).all().get(); // By default, the client retries.
            System.out.printf("of 100 topics %d hear THROTTLING_QUOTA_EXCEEDED; all are made after %.1f s%n",
                    refused.size(), (System.nanoTime() - began) / 1e9);
            if (refused.isEmpty()) System.exit(1);
        }
    }
}
