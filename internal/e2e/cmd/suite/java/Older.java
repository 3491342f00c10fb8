package suite;

import java.io.File;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.storage.internals.log.LogManager;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import scala.Option;
import scala.collection.Seq;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.OptionConverters;

/** Methods whose result had another type in the previous release. Prepare redirects that release's calls here. */
public final class Older {
    private Older() { }

    public static Option<UnifiedLog> getLog(LogManager logs, TopicPartition partition, boolean future) {
        return OptionConverters.toScala(logs.getLog(partition, future));
    }

    public static Seq<File> liveLogDirs(LogManager logs) {
        return CollectionConverters.asScala(List.copyOf(logs.liveLogDirs()));
    }
}
