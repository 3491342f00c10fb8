import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocolCollection;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordHelpers;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordSerde;
import org.apache.kafka.coordinator.group.OffsetAndMetadata;
import org.apache.kafka.coordinator.group.classic.ClassicGroup;
import org.apache.kafka.coordinator.group.classic.ClassicGroupMember;
import org.apache.kafka.coordinator.group.classic.ClassicGroupState;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataValue;
import org.apache.kafka.coordinator.group.modern.MemberState;
import org.apache.kafka.coordinator.group.modern.consumer.ConsumerGroupMember;
import org.apache.kafka.coordinator.group.modern.consumer.ResolvedRegularExpression;

/** Prints the records that Apache Kafka stores, for records.txt: java -cp "$(cat "$(scripts/kafka-jars)")" core/group/testdata/Records.java */
public class Records {
    static final long NOW = 1_700_000_000_000L;

    public static void main(String[] args) {
        print("offset", GroupCoordinatorRecordHelpers.newOffsetCommitRecord("g", "alpha", 2,
            new OffsetAndMetadata(42, OptionalInt.of(3), "who \u00e9", NOW, OptionalLong.empty(), new Uuid(0x0102030405060708L, 0x090a0b0c0d0e0f10L))));
        print("offset-without-id", GroupCoordinatorRecordHelpers.newOffsetCommitRecord("g", "alpha", 2,
            new OffsetAndMetadata(42, OptionalInt.empty(), "", NOW, OptionalLong.empty(), Uuid.ZERO_UUID)));
        print("offset-that-expires", GroupCoordinatorRecordHelpers.newOffsetCommitRecord("g", "alpha", 2,
            new OffsetAndMetadata(42, OptionalInt.of(3), "", NOW, OptionalLong.of(NOW + 5), Uuid.ZERO_UUID)));
        print("offset-tombstone", GroupCoordinatorRecordHelpers.newOffsetCommitTombstoneRecord("g", "alpha", 2));
        print("new-group", GroupCoordinatorRecordHelpers.newEmptyGroupMetadataRecord(group(ClassicGroupState.EMPTY, 0, null, null, null)));
        ClassicGroup stable = group(ClassicGroupState.STABLE, 7, "consumer", "range", "one");
        stable.add(member("one", null));
        stable.add(member("two", "instance"));
        Map<String, byte[]> assignment = new HashMap<>();
        assignment.put("one", new byte[]{1, 2});
        assignment.put("two", new byte[0]);
        print("group", GroupCoordinatorRecordHelpers.newGroupMetadataRecord(stable, assignment));
        print("empty-group", GroupCoordinatorRecordHelpers.newGroupMetadataRecord(group(ClassicGroupState.EMPTY, 8, "consumer", null, null), Map.of()));
        print("group-tombstone", GroupCoordinatorRecordHelpers.newGroupMetadataTombstoneRecord("g"));
        consumers();
    }

    static void consumers() {
        Uuid topic = new Uuid(0x0102030405060708L, 0x090a0b0c0d0e0f10L);
        ConsumerGroupMember member = new ConsumerGroupMember.Builder("one").setMemberEpoch(5).setPreviousMemberEpoch(4).setState(MemberState.UNREVOKED_PARTITIONS)
            .setInstanceId("instance").setRackId("rack").setRebalanceTimeoutMs(30_000).setClientId("client").setClientHost("/127.0.0.1")
            .setSubscribedTopicNames(List.of("alpha", "beta")).setSubscribedTopicRegex("a.*").setServerAssignorName("range")
            .setAssignedPartitions(Map.of(topic, Map.of(1, 3))).setPartitionsPendingRevocation(Map.of(topic, Map.of(2, 4))).build();
        print("consumer", GroupCoordinatorRecordHelpers.newConsumerGroupMemberSubscriptionRecord("g", member));
        print("consumer-bare", GroupCoordinatorRecordHelpers.newConsumerGroupMemberSubscriptionRecord("g", new ConsumerGroupMember.Builder("two")
            .setRebalanceTimeoutMs(30_000).setClientId("client").setClientHost("/127.0.0.1").setSubscribedTopicNames(List.of()).build()));
        print("consumer-classic", GroupCoordinatorRecordHelpers.newConsumerGroupMemberSubscriptionRecord("g", new ConsumerGroupMember.Builder("three")
            .setRebalanceTimeoutMs(30_000).setClientId("client").setClientHost("/127.0.0.1").setSubscribedTopicNames(List.of("alpha"))
            .setClassicMemberMetadata(new ConsumerGroupMemberMetadataValue.ClassicMemberMetadata().setSessionTimeoutMs(10_000).setSupportedProtocols(List.of(
                new ConsumerGroupMemberMetadataValue.ClassicProtocol().setName("range").setMetadata(new byte[]{9, 8, 7})))).build()));
        print("epoch", GroupCoordinatorRecordHelpers.newConsumerGroupEpochRecord("g", 6, 77));
        print("target", GroupCoordinatorRecordHelpers.newConsumerGroupTargetAssignmentRecord("g", "one", Map.of(topic, new TreeSet<>(List.of(1, 2)))));
        print("target-epoch", GroupCoordinatorRecordHelpers.newConsumerGroupTargetAssignmentMetadataRecord("g", 6, 0));
        print("current", GroupCoordinatorRecordHelpers.newConsumerGroupCurrentAssignmentRecord("g", member));
        print("pattern", GroupCoordinatorRecordHelpers.newConsumerGroupRegularExpressionRecord("g", "a.*", new ResolvedRegularExpression(Set.of("alpha"), 12, NOW)));
        print("epoch-tombstone", GroupCoordinatorRecordHelpers.newConsumerGroupEpochTombstoneRecord("g"));
    }

    static ClassicGroup group(ClassicGroupState state, int generation, String type, String protocol, String leader) {
        return new ClassicGroup(new LogContext(), "g", state, Time.SYSTEM, generation, Optional.ofNullable(type), Optional.ofNullable(protocol),
            Optional.ofNullable(leader), Optional.of(NOW));
    }

    static ClassicGroupMember member(String id, String instance) {
        JoinGroupRequestProtocolCollection protocols = new JoinGroupRequestProtocolCollection();
        protocols.add(new JoinGroupRequestProtocol().setName("range").setMetadata(new byte[]{9, 8, 7}));
        return new ClassicGroupMember(id, Optional.ofNullable(instance), "client", "/127.0.0.1", 60_000, 10_000, "consumer", protocols);
    }

    static void print(String name, CoordinatorRecord record) {
        GroupCoordinatorRecordSerde serde = new GroupCoordinatorRecordSerde();
        byte[] value = serde.serializeValue(record);
        System.out.println(name + " " + HexFormat.of().formatHex(serde.serializeKey(record)) + " " + (value == null ? "null" : HexFormat.of().formatHex(value)));
    }
}
