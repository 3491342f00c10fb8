package suite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** Replaces Kafka's tiered storage plugins with an object store. */
final class Tiering {
    private Tiering() { }

    static void configure(Map<String, String> keys, Node node) throws IOException {
        keys.keySet().removeIf(key -> key.matches("remote\\.log\\.(storage|metadata)\\.manager\\..*"));
        if (Boolean.parseBoolean(keys.get("remote.log.storage.system.enable"))) {
            Path store = Path.of(System.getProperty("java.io.tmpdir"), "tier-" + node.shared.clusterId());
            keys.put("tier.url", "file://" + Files.createDirectories(store).toAbsolutePath());
        }
    }
}
