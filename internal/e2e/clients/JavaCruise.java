import java.util.*;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.apache.kafka.common.errors.PreferredLeaderNotAvailableException;
import org.apache.kafka.common.errors.RetriableException;

/**
 * Sends the requests that Cruise Control's executor sends, and those that Strimzi sends before and after a scale-down.
 * cmd/moves runs it. The proposals are trivial, because only their execution is tested.
 *
 * BOOTSTRAP remove_broker ID THROTTLE | rebalance BROKERS THROTTLE | in_use ID | unregister ID
 */
public class JavaCruise {
    /** The number of concurrent partition reassignments. */
    private static final int CONCURRENT = 5;
    private static final String[] RATES = {"leader.replication.throttled.rate", "follower.replication.throttled.rate"};
    private static final String[] LISTS =
        {"leader.replication.throttled.replicas", "follower.replication.throttled.replicas"};
    private static Admin admin;

    public static void main(String[] args) throws Exception {
        admin = Admin.create(Map.of("bootstrap.servers", args[0], "request.timeout.ms", "5000"));
        int number = Integer.parseInt(args[2]);
        switch (args[1]) {
            case "remove_broker" -> execute(without(number), args[3]);
            case "rebalance" -> execute(striped(number), args[3]);
            case "in_use" -> inUse(number);
            case "unregister" -> unregister(number);
            default -> throw new IllegalArgumentException(args[1]);
        }
        admin.close();
    }

    private static Map<TopicPartition, TopicPartitionInfo> partitions() throws Exception {
        Map<TopicPartition, TopicPartitionInfo> out = new TreeMap<>(Comparator.comparing(TopicPartition::toString));
        Set<String> names = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
        admin.describeTopics(names).allTopicNames().get()
            .forEach((name, t) -> t.partitions().forEach(p -> out.put(new TopicPartition(name, p.partition()), p)));
        return out;
    }

    private static List<Integer> ids(Collection<Node> nodes) {
        return nodes.stream().map(Node::id).collect(Collectors.toList());
    }

    private static Map<TopicPartition, List<Integer>> without(int broker) throws Exception {
        Map<TopicPartition, List<Integer>> out = new LinkedHashMap<>();
        List<Integer> brokers = ids(admin.describeCluster().nodes().get());
        admin.describeLogDirs(brokers).allDescriptions().get(); // Cruise Control builds its disk model from this.
        partitions().forEach((tp, p) -> {
            List<Integer> replicas = ids(p.replicas());
            if (replicas.contains(broker)) {
                replicas.set(replicas.indexOf(broker), brokers.stream().filter(b -> !replicas.contains(b))
                    .findFirst().get());
                out.put(tp, replicas);
            }
        });
        return out;
    }

    private static Map<TopicPartition, List<Integer>> striped(int brokers) throws Exception {
        Map<TopicPartition, List<Integer>> out = new LinkedHashMap<>();
        partitions().forEach((tp, p) -> {
            List<Integer> replicas = new ArrayList<>();
            for (int i = 0; i < p.replicas().size(); i++) {
                replicas.add((out.size() + i) % brokers + 1);
            }
            out.put(tp, replicas);
        });
        return out;
    }

    /** Moves the replicas in throttled batches, and then the leaders. */
    private static void execute(Map<TopicPartition, List<Integer>> proposals, String rate) throws Exception {
        if (!admin.listPartitionReassignments().reassignments().get().isEmpty()) {
            throw new IllegalStateException("somebody else moves partitions");
        }
        List<TopicPartition> all = new ArrayList<>(proposals.keySet());
        int sent = 0;
        for (int from = 0; from < all.size(); from += CONCURRENT) {
            Map<TopicPartition, List<Integer>> some = new HashMap<>(proposals);
            some.keySet().retainAll(all.subList(from, Math.min(all.size(), from + CONCURRENT)));
            Map<ConfigResource, Map<String, String>> throttles = throttles(some, rate);
            configure(throttles, true);
            sent += move(some);
            configure(throttles, false);
        }
        until(() -> {
            for (Optional<Throwable> refused :
                    admin.electLeaders(ElectionType.PREFERRED, proposals.keySet()).partitions().get().values()) {
                if (refused.isPresent() && !(refused.get() instanceof ElectionNotNeededException
                        || refused.get() instanceof PreferredLeaderNotAvailableException)) {
                    throw new IllegalStateException(refused.get());
                }
            }
            Map<TopicPartition, TopicPartitionInfo> now = partitions();
            return all.stream().allMatch(tp -> now.get(tp).leader() != null
                && now.get(tp).leader().id() == proposals.get(tp).get(0));
        });
        Map<Integer, Integer> leaders = new TreeMap<>();
        partitions().values().forEach(p -> leaders.merge(p.leader().id(), 1, Integer::sum));
        System.out.println("moved " + all.size() + " partitions, asking " + sent + " times; leaders " + leaders);
    }

    /** Resubmits each reassignment that is neither in progress nor complete. */
    private static int move(Map<TopicPartition, List<Integer>> some) throws Exception {
        int[] sent = {0};
        until(() -> {
            Set<TopicPartition> listed = admin.listPartitionReassignments().reassignments().get().keySet();
            Map<TopicPartition, TopicPartitionInfo> now = partitions();
            Map<TopicPartition, Optional<NewPartitionReassignment>> ask = new HashMap<>();
            some.forEach((tp, replicas) -> {
                if (!listed.contains(tp) && !ids(now.get(tp).replicas()).equals(replicas)) {
                    ask.put(tp, Optional.of(new NewPartitionReassignment(replicas)));
                }
            });
            sent[0] += ask.size();
            admin.alterPartitionReassignments(ask).all().get();
            return ask.isEmpty() && listed.isEmpty();
        });
        return sent[0];
    }

    /** Sets both replica lists to the old and the new replicas, and both rates on all their brokers. */
    private static Map<ConfigResource, Map<String, String>> throttles(
            Map<TopicPartition, List<Integer>> some, String rate) throws Exception {
        Map<ConfigResource, Map<String, String>> out = new HashMap<>();
        Map<TopicPartition, TopicPartitionInfo> now = partitions();
        some.forEach((tp, replicas) -> {
            Set<Integer> brokers = new TreeSet<>(replicas);
            brokers.addAll(ids(now.get(tp).replicas()));
            for (int broker : brokers) {
                out.put(new ConfigResource(ConfigResource.Type.BROKER, "" + broker),
                    Map.of(RATES[0], rate, RATES[1], rate));
                for (String key : LISTS) {
                    out.computeIfAbsent(new ConfigResource(ConfigResource.Type.TOPIC, tp.topic()), r -> new HashMap<>())
                        .merge(key, tp.partition() + ":" + broker, (a, b) -> a + "," + b);
                }
            }
        });
        return out;
    }

    /** Changes the configs that differ, and waits until the broker reports the new values. */
    private static void configure(Map<ConfigResource, Map<String, String>> throttles, boolean set) throws Exception {
        for (var each : throttles.entrySet()) {
            until(() -> {
                Config has = admin.describeConfigs(List.of(each.getKey())).all().get().get(each.getKey());
                List<AlterConfigOp> changes = new ArrayList<>();
                each.getValue().forEach((key, value) -> {
                    ConfigEntry is = has.get(key);
                    if (set && (is == null || !value.equals(is.value()))) {
                        changes.add(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET));
                    } else if (!set && is != null && is.source().name().startsWith("DYNAMIC")) {
                        changes.add(new AlterConfigOp(new ConfigEntry(key, null), AlterConfigOp.OpType.DELETE));
                    }
                });
                if (!changes.isEmpty()) {
                    admin.incrementalAlterConfigs(Map.of(each.getKey(), changes)).all().get();
                }
                return changes.isEmpty();
            });
        }
    }

    private static void until(Callable<Boolean> done) throws Exception {
        for (; ; Thread.sleep(100)) {
            try {
                if (done.call()) {
                    return;
                }
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof RetriableException)) {
                    throw e;
                }
            }
        }
    }

    private static void inUse(int broker) throws Exception {
        long named = partitions().values().stream().filter(p -> ids(p.replicas()).contains(broker)).count();
        Collection<LogDirDescription> dirs = admin.describeLogDirs(List.of(broker)).allDescriptions().get()
            .get(broker).values();
        long stored = dirs.stream().mapToLong(d -> d.replicaInfos().size()).sum();
        System.out.println("replicas: " + (named == 0 ? "none" : named) + "; in its directories: "
            + (stored == 0 ? "none" : stored) + "; cordoned: " + dirs.stream().allMatch(LogDirDescription::isCordoned));
    }

    private static void unregister(int broker) throws Exception {
        Callable<Set<Integer>> registered = () ->
            new TreeSet<>(ids(admin.describeCluster(new DescribeClusterOptions().includeFencedBrokers(true)).nodes()
                .get()));
        if (!registered.call().contains(broker)) {
            throw new IllegalStateException("broker " + broker + " is not registered");
        }
        admin.unregisterBroker(broker).all().get();
        until(() -> !registered.call().contains(broker));
        System.out.println("registered: " + registered.call());
    }
}
