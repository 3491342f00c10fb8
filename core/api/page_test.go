package api

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "write the keys in docs/COMPATIBILITY.md anew")

const (
	page   = "../../docs/COMPATIBILITY.md"
	begins = "<!-- keys: written by go test ./core/api -rewrite -->\n"
	ends   = "<!-- keys: end -->\n"
)

// kafkaRow is a key that Apache Kafka 4.4 advertises: name, first and last version.
type kafkaRow struct {
	key      Key
	name     string
	min, max int16
}

// kafka is what a broker listener advertises.
var kafka = []kafkaRow{
	{0, "Produce", 0, 13},
	{1, "Fetch", 4, 18},
	{2, "ListOffsets", 1, 11},
	{3, "Metadata", 0, 13},
	{8, "OffsetCommit", 2, 10},
	{9, "OffsetFetch", 1, 10},
	{10, "FindCoordinator", 0, 6},
	{11, "JoinGroup", 0, 9},
	{12, "Heartbeat", 0, 4},
	{13, "LeaveGroup", 0, 5},
	{14, "SyncGroup", 0, 5},
	{15, "DescribeGroups", 0, 6},
	{16, "ListGroups", 0, 5},
	{17, "SaslHandshake", 0, 1},
	{18, "ApiVersions", 0, 5},
	{19, "CreateTopics", 2, 7},
	{20, "DeleteTopics", 1, 6},
	{21, "DeleteRecords", 0, 2},
	{22, "InitProducerId", 0, 5},
	{23, "OffsetForLeaderEpoch", 2, 4},
	{24, "AddPartitionsToTxn", 0, 5},
	{25, "AddOffsetsToTxn", 0, 4},
	{26, "EndTxn", 0, 5},
	{27, "WriteTxnMarkers", 1, 2},
	{28, "TxnOffsetCommit", 0, 6},
	{29, "DescribeAcls", 1, 3},
	{30, "CreateAcls", 1, 3},
	{31, "DeleteAcls", 1, 3},
	{32, "DescribeConfigs", 1, 4},
	{33, "AlterConfigs", 0, 2},
	{34, "AlterReplicaLogDirs", 1, 2},
	{35, "DescribeLogDirs", 1, 5},
	{36, "SaslAuthenticate", 0, 2},
	{37, "CreatePartitions", 0, 3},
	{38, "CreateDelegationToken", 1, 3},
	{39, "RenewDelegationToken", 1, 2},
	{40, "ExpireDelegationToken", 1, 2},
	{41, "DescribeDelegationToken", 1, 3},
	{42, "DeleteGroups", 0, 3},
	{43, "ElectLeaders", 0, 2},
	{44, "IncrementalAlterConfigs", 0, 1},
	{45, "AlterPartitionReassignments", 0, 1},
	{46, "ListPartitionReassignments", 0, 0},
	{47, "OffsetDelete", 0, 0},
	{48, "DescribeClientQuotas", 0, 1},
	{49, "AlterClientQuotas", 0, 1},
	{50, "DescribeUserScramCredentials", 0, 0},
	{51, "AlterUserScramCredentials", 0, 0},
	{55, "DescribeQuorum", 0, 2},
	{57, "UpdateFeatures", 0, 2},
	{60, "DescribeCluster", 0, 2},
	{61, "DescribeProducers", 0, 0},
	{64, "UnregisterBroker", 0, 0},
	{65, "DescribeTransactions", 0, 0},
	{66, "ListTransactions", 0, 2},
	{68, "ConsumerGroupHeartbeat", 0, 1},
	{69, "ConsumerGroupDescribe", 0, 1},
	{71, "GetTelemetrySubscriptions", 0, 0},
	{72, "PushTelemetry", 0, 0},
	{74, "ListConfigResources", 0, 1},
	{75, "DescribeTopicPartitions", 0, 0},
	{76, "ShareGroupHeartbeat", 1, 1},
	{77, "ShareGroupDescribe", 1, 1},
	{78, "ShareFetch", 1, 2},
	{79, "ShareAcknowledge", 1, 2},
	{80, "AddRaftVoter", 0, 1},
	{81, "RemoveRaftVoter", 0, 0},
	{83, "InitializeShareGroupState", 0, 0},
	{84, "ReadShareGroupState", 0, 0},
	{85, "WriteShareGroupState", 0, 1},
	{86, "DeleteShareGroupState", 0, 0},
	{87, "ReadShareGroupStateSummary", 0, 1},
	{88, "StreamsGroupHeartbeat", 0, 1},
	{89, "StreamsGroupDescribe", 0, 1},
	{90, "DescribeShareGroupOffsets", 0, 1},
	{91, "AlterShareGroupOffsets", 0, 0},
	{92, "DeleteShareGroupOffsets", 0, 0},
	{93, "StreamsGroupTopologyDescriptionUpdate", 0, 0},
	{94, "UnregisterController", 0, 0},
}

// kafkaController is what a controller listener advertises.
var kafkaController = []kafkaRow{
	{1, "Fetch", 4, 18},
	{17, "SaslHandshake", 0, 1},
	{18, "ApiVersions", 0, 5},
	{19, "CreateTopics", 2, 7},
	{20, "DeleteTopics", 1, 6},
	{29, "DescribeAcls", 1, 3},
	{30, "CreateAcls", 1, 3},
	{31, "DeleteAcls", 1, 3},
	{32, "DescribeConfigs", 1, 4},
	{33, "AlterConfigs", 0, 2},
	{36, "SaslAuthenticate", 0, 2},
	{37, "CreatePartitions", 0, 3},
	{38, "CreateDelegationToken", 1, 3},
	{39, "RenewDelegationToken", 1, 2},
	{40, "ExpireDelegationToken", 1, 2},
	{41, "DescribeDelegationToken", 1, 3},
	{43, "ElectLeaders", 0, 2},
	{44, "IncrementalAlterConfigs", 0, 1},
	{45, "AlterPartitionReassignments", 0, 1},
	{46, "ListPartitionReassignments", 0, 0},
	{49, "AlterClientQuotas", 0, 1},
	{50, "DescribeUserScramCredentials", 0, 0},
	{51, "AlterUserScramCredentials", 0, 0},
	{52, "Vote", 0, 2},
	{53, "BeginQuorumEpoch", 0, 1},
	{54, "EndQuorumEpoch", 0, 1},
	{55, "DescribeQuorum", 0, 2},
	{56, "AlterPartition", 2, 3},
	{57, "UpdateFeatures", 0, 2},
	{58, "Envelope", 0, 0},
	{59, "FetchSnapshot", 0, 1},
	{60, "DescribeCluster", 0, 2},
	{62, "BrokerRegistration", 0, 4},
	{63, "BrokerHeartbeat", 0, 2},
	{64, "UnregisterBroker", 0, 0},
	{67, "AllocateProducerIds", 0, 0},
	{70, "ControllerRegistration", 0, 0},
	{73, "AssignReplicasToDirs", 0, 0},
	{80, "AddRaftVoter", 0, 1},
	{81, "RemoveRaftVoter", 0, 0},
	{82, "UpdateRaftVoter", 0, 0},
	{94, "UnregisterController", 0, 0},
}

// remarks says of keys what the versions do not.
var remarks = map[Key]string{
	Produce:               "Advertised from 0 since librdkafka wants it; who sends 0 to 2 loses the connection, as with Kafka. 12 and 13 are advertised where `transaction.version` is 2, as in new clusters.",
	ListOffsets:           "Nothing is tiered: -4 is the log start, -5 and -6 have no offset.",
	FindCoordinator:       "Of a group or a transactional id. For a share group it answers UNSUPPORTED_VERSION: there are none yet.",
	AddPartitionsToTxn:    "4 and 5 are for brokers among themselves.",
	SASLHandshake:         "PLAIN, SCRAM-SHA-256 and SCRAM-SHA-512. Version 0, whose tokens come without a header, closes the connection.",
	CreateDelegationToken: "At most 100 000 tokens, with 100 renewers each; above that POLICY_VIOLATION.",
	DescribeConfigs:       "Topics, this broker, every broker's default, client metrics and groups (as stored). A broker has no loggers of its own levels.",
	AlterConfigs:          "As IncrementalAlterConfigs.",
	WriteTxnMarkers:       "For brokers among themselves, and for administrators: it ends a transaction that hangs in a partition.",
	IncrementalAlterConfigs: "Topics and groups; of brokers what Kafka changes while it runs, but for what protects a node. Defaults of topics, compaction, the expiry of producers and limits of connections act at once; the others have no effect here. Other keys of a broker, and other resources, are INVALID_REQUEST. A value that asks for " +
		"what is not done is INVALID_CONFIG.",
	AlterReplicaLogDirs: "After a restart a copy begins again at its first byte. One that has no room, or whose log is damaged and has no other copy, is given up with a line in the log.",
	DescribeLogDirs:     "The metadata log is not listed.",
	DescribeGroups:      "A tagged field of our own (10 000) tells what caused the last rebalance and who is waited for: `odradek group describe` shows it.",
	ListConfigResources: "Client metrics and groups are listed as they are stored; they do not act.",
	AlterReassignments:  "A cancel always leads back to the replicas of before the move; a move does not end below min.insync.replicas.",
	AddRaftVoter:        "A quorum has at most 32 voters. The new one must have caught up within five fetch timeouts, and every broker must know `kraft.version` 1 ([VOTERS](VOTERS.md)).",
	RemoveRaftVoter:     "The last voter is not removed: INVALID_REQUEST.",
	AlterClientQuotas:   "An `ip` is an address: names of hosts are not looked up.",
	ApiVersions: "A client that names another cluster or broker than this one hears " +
		"REBOOTSTRAP_REQUIRED, and starts over from its bootstrap servers (KIP-1242).",
	CreateACLs: "A host may be a range, such as `10.0.0.0/8`, from `metadata.version` 32 on.",
	UnregisterController: "Needs `metadata.version` 33. A controller that lives registers again " +
		"([VOTERS](VOTERS.md#add-remove-replace)).",
	UnregisterBroker:        "A broker that lives registers again.",
	ConsumerGroupHeartbeat:  "Needs `group.version` 1, which new clusters have. Topics of a pattern are looked for at most every 10 s.",
	DescribeTopicPartitions: "At most 2000 partitions an answer.",
}

// TestPage: the keys in docs/COMPATIBILITY.md are those of the table. go test ./core/api -rewrite writes them.
func TestPage(t *testing.T) {
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, ok := strings.Cut(string(text), begins)
	_, after, ok2 := strings.Cut(rest, ends)
	if !ok || !ok2 {
		t.Fatalf("%s has no marks of where the keys stand", page)
	}
	want := before + begins + render() + ends + after
	if *rewrite {
		if err := os.WriteFile(page, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(text) != want {
		t.Errorf("%s is stale: go test ./core/api -rewrite", page)
	}
}

func render() string {
	var b strings.Builder
	b.WriteString("Served in the versions of Apache Kafka 4.4, unless others stand here: ")
	lists(&b, kafka, Lookup)
	b.WriteString("A client that reads ApiVersions never sends what is not advertised. Who sends it anyway loses the connection, as with Kafka.\n\n| | |\n|---|---|\n")
	for _, k := range kafka {
		if remark, ok := remarks[k.key]; ok {
			fmt.Fprintf(&b, "| %s | %s |\n", k.name, remark)
		}
	}
	b.WriteString("\nA listener of `controller.listener.names` serves: ")
	lists(&b, kafkaController, func(key Key) (Range, bool) { return Find(ByController, key) })
	return strings.TrimSuffix(b.String(), "\n")
}

// lists names what is served of Kafka's keys, and what is not.
func lists(b *strings.Builder, theirs []kafkaRow, find func(Key) (Range, bool)) {
	var served, missing []string
	for _, k := range theirs {
		r, ok := find(k.key)
		switch {
		case !ok:
			missing = append(missing, k.name)
		case r.Min == k.min && r.Max == k.max:
			served = append(served, k.name)
		default:
			served = append(served, k.name+" "+versions(r.Min, r.Max))
		}
	}
	fmt.Fprintf(b, "%s.\n\n", strings.Join(served, ", "))
	if len(missing) > 0 {
		fmt.Fprintf(b, "Not served: %s.\n\n", strings.Join(missing, ", "))
	}
}

func versions(min, max int16) string {
	if min == max {
		return fmt.Sprint(min)
	}
	return fmt.Sprintf("%d–%d", min, max)
}

// Rows are in order and within Kafka's: a client may branch on more than a version.
func TestServedIsKafkas(t *testing.T) {
	within(t, Served, kafka)
	within(t, ByController, kafkaController)
}

func within(t *testing.T, served []Range, theirs []kafkaRow) {
	named := map[Key]bool{}
	for _, k := range theirs {
		r, ok := Find(served, k.key)
		if named[k.key] = ok; ok && (r.Name != k.name || r.Min < k.min || r.Max > k.max) {
			t.Errorf("%v is served as %q %d to %d; Kafka has %q %d to %d", k.key, r.Name, r.Min, r.Max, k.name, k.min, k.max)
		}
	}
	for i, r := range served {
		if !named[r.Key] || i > 0 && r.Key <= served[i-1].Key {
			t.Errorf("%v is not Kafka's, or out of order", r.Key)
		}
	}
}
