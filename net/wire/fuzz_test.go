package wire

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/request"
	"odradek/internal/testkit/allocs"
)

// fuzzed is the fuzz target of each request decoder. What a fuzzer finds is kept in testdata/fuzz and runs with every go test.
var fuzzed = map[api.Key]func(*testing.F){
	api.Produce: FuzzProduce, api.Fetch: FuzzFetch, api.ListOffsets: FuzzListOffsets, api.Metadata: FuzzMetadata,
	api.FindCoordinator: FuzzFindCoordinator, api.ApiVersions: FuzzApiVersions, api.CreateTopics: FuzzCreateTopics, api.DeleteTopics: FuzzDeleteTopics,
	api.DeleteRecords: FuzzDeleteRecords, api.InitProducerID: FuzzInitProducerID, api.OffsetForLeaderEpoch: FuzzOffsetForLeaderEpoch,
	api.DescribeConfigs: FuzzDescribeConfigs, api.AlterConfigs: FuzzAlterConfigs, api.DescribeLogDirs: FuzzDescribeLogDirs,
	api.AlterReplicaLogDirs: FuzzAlterReplicaLogDirs,
	api.CreatePartitions:    FuzzCreatePartitions, api.ElectLeaders: FuzzElectLeaders, api.UpdateFeatures: FuzzUpdateFeatures, api.IncrementalAlterConfigs: FuzzIncrementalAlterConfigs,
	api.ListPartitionReassignments: FuzzListPartitionReassignments, api.DescribeCluster: FuzzDescribeCluster,
	api.DescribeProducers: FuzzDescribeProducers, api.ListConfigResources: FuzzListConfigResources,
	api.DescribeTopicPartitions: FuzzDescribeTopicPartitions, api.OffsetCommit: FuzzOffsetCommit, api.OffsetFetch: FuzzOffsetFetch, api.JoinGroup: FuzzJoinGroup, api.Heartbeat: FuzzHeartbeat, api.LeaveGroup: FuzzLeaveGroup, api.SyncGroup: FuzzSyncGroup, api.DescribeGroups: FuzzDescribeGroups, api.ListGroups: FuzzListGroups, api.DeleteGroups: FuzzDeleteGroups, api.OffsetDelete: FuzzOffsetDelete, api.DescribeACLs: FuzzDescribeACLs, api.CreateACLs: FuzzCreateACLs, api.DeleteACLs: FuzzDeleteACLs,
	api.SASLHandshake: FuzzSASLHandshake, api.SASLAuthenticate: FuzzSASLAuthenticate, api.DescribeUserSCRAM: FuzzDescribeUserSCRAM, api.DescribeClientQuotas: FuzzDescribeClientQuotas, api.AlterUserSCRAM: FuzzAlterUserSCRAM,
	api.ConsumerGroupHeartbeat: FuzzConsumerGroupHeartbeat, api.ConsumerGroupDescribe: FuzzConsumerGroupDescribe,

	api.GetTelemetrySubscriptions:  FuzzGetTelemetrySubscriptions,
	api.PushTelemetry:              FuzzPushTelemetry,
	api.ShareGroupHeartbeat:        FuzzShareGroupHeartbeat,
	api.ShareGroupDescribe:         FuzzShareGroupDescribe,
	api.ShareFetch:                 FuzzShareFetch,
	api.ShareAcknowledge:           FuzzShareAcknowledge,
	api.InitializeShareGroupState:  FuzzInitializeShareGroupState,
	api.ReadShareGroupState:        FuzzReadShareGroupState,
	api.WriteShareGroupState:       FuzzWriteShareGroupState,
	api.DeleteShareGroupState:      FuzzDeleteShareGroupState,
	api.ReadShareGroupStateSummary: FuzzReadShareGroupStateSummary,
	api.DescribeShareGroupOffsets:  FuzzDescribeShareGroupOffsets,
	api.AlterShareGroupOffsets:     FuzzAlterShareGroupOffsets,
	api.DeleteShareGroupOffsets:    FuzzDeleteShareGroupOffsets,

	api.StreamsGroupHeartbeat:                 FuzzStreamsGroupHeartbeat,
	api.StreamsGroupDescribe:                  FuzzStreamsGroupDescribe,
	api.StreamsGroupTopologyDescriptionUpdate: FuzzStreamsGroupTopologyDescriptionUpdate,

	api.WriteTxnMarkers: FuzzWriteTxnMarkers,
	api.Vote:            FuzzVote, api.BeginQuorumEpoch: FuzzBeginQuorumEpoch, api.EndQuorumEpoch: FuzzEndQuorumEpoch, api.DescribeQuorum: FuzzDescribeQuorum,
	api.AddPartitionsToTxn: FuzzAddPartitionsToTxn, api.AddOffsetsToTxn: FuzzAddOffsetsToTxn, api.EndTxn: FuzzEndTxn, api.TxnOffsetCommit: FuzzTxnOffsetCommit, api.DescribeTransactions: FuzzDescribeTransactions, api.ListTransactions: FuzzListTransactions,
	api.AlterReassignments: FuzzAlterPartitionReassignments, api.AlterClientQuotas: FuzzAlterClientQuotas,
	api.CreateDelegationToken: FuzzCreateDelegationToken, api.RenewDelegationToken: FuzzRenewDelegationToken,
	api.ExpireDelegationToken: FuzzExpireDelegationToken, api.DescribeDelegationToken: FuzzDescribeDelegationToken,
	api.AddRaftVoter: FuzzAddRaftVoter, api.RemoveRaftVoter: FuzzRemoveRaftVoter,
	api.UpdateRaftVoter: FuzzUpdateRaftVoter, api.Envelope: FuzzEnvelope,
	api.AlterPartition: FuzzAlterPartition, api.FetchSnapshot: FuzzFetchSnapshot, api.BrokerRegistration: FuzzBrokerRegistration,
	api.UnregisterController: FuzzUnregisterController,
	api.BrokerHeartbeat:      FuzzBrokerHeartbeat, api.UnregisterBroker: FuzzUnregisterBroker, api.AllocateProducerIDs: FuzzAllocateProducerIDs,
	api.ControllerRegistration: FuzzControllerRegistration, api.AssignReplicasToDirs: FuzzAssignReplicasToDirs,
}

func FuzzVote(f *testing.F)                        { fuzzCold(f, api.Vote) }
func FuzzBeginQuorumEpoch(f *testing.F)            { fuzzCold(f, api.BeginQuorumEpoch) }
func FuzzEndQuorumEpoch(f *testing.F)              { fuzzCold(f, api.EndQuorumEpoch) }
func FuzzAlterPartitionReassignments(f *testing.F) { fuzzCold(f, api.AlterReassignments) }
func FuzzAlterClientQuotas(f *testing.F)           { fuzzCold(f, api.AlterClientQuotas) }
func FuzzCreateDelegationToken(f *testing.F)       { fuzzCold(f, api.CreateDelegationToken) }
func FuzzRenewDelegationToken(f *testing.F)        { fuzzCold(f, api.RenewDelegationToken) }
func FuzzExpireDelegationToken(f *testing.F)       { fuzzCold(f, api.ExpireDelegationToken) }
func FuzzDescribeDelegationToken(f *testing.F)     { fuzzCold(f, api.DescribeDelegationToken) }
func FuzzAddRaftVoter(f *testing.F)                { fuzzCold(f, api.AddRaftVoter) }
func FuzzRemoveRaftVoter(f *testing.F)             { fuzzCold(f, api.RemoveRaftVoter) }
func FuzzUpdateRaftVoter(f *testing.F)             { fuzzCold(f, api.UpdateRaftVoter) }
func FuzzEnvelope(f *testing.F)                    { fuzzCold(f, api.Envelope) }
func FuzzDescribeQuorum(f *testing.F)              { fuzzCold(f, api.DescribeQuorum) }
func FuzzAlterPartition(f *testing.F)              { fuzzCold(f, api.AlterPartition) }
func FuzzFetchSnapshot(f *testing.F)               { fuzzCold(f, api.FetchSnapshot) }
func FuzzBrokerRegistration(f *testing.F)          { fuzzCold(f, api.BrokerRegistration) }
func FuzzBrokerHeartbeat(f *testing.F)             { fuzzCold(f, api.BrokerHeartbeat) }
func FuzzUnregisterController(f *testing.F)        { fuzzCold(f, api.UnregisterController) }
func FuzzUnregisterBroker(f *testing.F)            { fuzzCold(f, api.UnregisterBroker) }
func FuzzAllocateProducerIDs(f *testing.F)         { fuzzCold(f, api.AllocateProducerIDs) }
func FuzzControllerRegistration(f *testing.F)      { fuzzCold(f, api.ControllerRegistration) }
func FuzzAssignReplicasToDirs(f *testing.F)        { fuzzCold(f, api.AssignReplicasToDirs) }

func FuzzListOffsets(f *testing.F)                { fuzzCold(f, api.ListOffsets) }
func FuzzMetadata(f *testing.F)                   { fuzzCold(f, api.Metadata) }
func FuzzFindCoordinator(f *testing.F)            { fuzzCold(f, api.FindCoordinator) }
func FuzzApiVersions(f *testing.F)                { fuzzCold(f, api.ApiVersions) }
func FuzzCreateTopics(f *testing.F)               { fuzzCold(f, api.CreateTopics) }
func FuzzDeleteTopics(f *testing.F)               { fuzzCold(f, api.DeleteTopics) }
func FuzzDeleteRecords(f *testing.F)              { fuzzCold(f, api.DeleteRecords) }
func FuzzInitProducerID(f *testing.F)             { fuzzCold(f, api.InitProducerID) }
func FuzzOffsetForLeaderEpoch(f *testing.F)       { fuzzCold(f, api.OffsetForLeaderEpoch) }
func FuzzDescribeConfigs(f *testing.F)            { fuzzCold(f, api.DescribeConfigs) }
func FuzzAlterConfigs(f *testing.F)               { fuzzCold(f, api.AlterConfigs) }
func FuzzAlterReplicaLogDirs(f *testing.F)        { fuzzCold(f, api.AlterReplicaLogDirs) }
func FuzzDescribeLogDirs(f *testing.F)            { fuzzCold(f, api.DescribeLogDirs) }
func FuzzCreatePartitions(f *testing.F)           { fuzzCold(f, api.CreatePartitions) }
func FuzzElectLeaders(f *testing.F)               { fuzzCold(f, api.ElectLeaders) }
func FuzzUpdateFeatures(f *testing.F)             { fuzzCold(f, api.UpdateFeatures) }
func FuzzIncrementalAlterConfigs(f *testing.F)    { fuzzCold(f, api.IncrementalAlterConfigs) }
func FuzzListPartitionReassignments(f *testing.F) { fuzzCold(f, api.ListPartitionReassignments) }
func FuzzDescribeCluster(f *testing.F)            { fuzzCold(f, api.DescribeCluster) }
func FuzzDescribeProducers(f *testing.F)          { fuzzCold(f, api.DescribeProducers) }
func FuzzGetTelemetrySubscriptions(f *testing.F)  { fuzzCold(f, api.GetTelemetrySubscriptions) }
func FuzzPushTelemetry(f *testing.F)              { fuzzCold(f, api.PushTelemetry) }
func FuzzListConfigResources(f *testing.F)        { fuzzCold(f, api.ListConfigResources) }
func FuzzDescribeTopicPartitions(f *testing.F)    { fuzzCold(f, api.DescribeTopicPartitions) }
func FuzzOffsetCommit(f *testing.F)               { fuzzCold(f, api.OffsetCommit) }
func FuzzOffsetFetch(f *testing.F)                { fuzzCold(f, api.OffsetFetch) }
func FuzzJoinGroup(f *testing.F)                  { fuzzCold(f, api.JoinGroup) }
func FuzzHeartbeat(f *testing.F)                  { fuzzCold(f, api.Heartbeat) }
func FuzzLeaveGroup(f *testing.F)                 { fuzzCold(f, api.LeaveGroup) }
func FuzzSyncGroup(f *testing.F)                  { fuzzCold(f, api.SyncGroup) }
func FuzzDescribeGroups(f *testing.F)             { fuzzCold(f, api.DescribeGroups) }
func FuzzListGroups(f *testing.F)                 { fuzzCold(f, api.ListGroups) }
func FuzzDeleteGroups(f *testing.F)               { fuzzCold(f, api.DeleteGroups) }
func FuzzAddPartitionsToTxn(f *testing.F)         { fuzzCold(f, api.AddPartitionsToTxn) }
func FuzzAddOffsetsToTxn(f *testing.F)            { fuzzCold(f, api.AddOffsetsToTxn) }
func FuzzEndTxn(f *testing.F)                     { fuzzCold(f, api.EndTxn) }
func FuzzTxnOffsetCommit(f *testing.F)            { fuzzCold(f, api.TxnOffsetCommit) }
func FuzzDescribeTransactions(f *testing.F)       { fuzzCold(f, api.DescribeTransactions) }
func FuzzListTransactions(f *testing.F)           { fuzzCold(f, api.ListTransactions) }
func FuzzWriteTxnMarkers(f *testing.F)            { fuzzCold(f, api.WriteTxnMarkers) }
func FuzzOffsetDelete(f *testing.F)               { fuzzCold(f, api.OffsetDelete) }
func FuzzConsumerGroupHeartbeat(f *testing.F)     { fuzzCold(f, api.ConsumerGroupHeartbeat) }
func FuzzConsumerGroupDescribe(f *testing.F)      { fuzzCold(f, api.ConsumerGroupDescribe) }
func FuzzDescribeACLs(f *testing.F)               { fuzzCold(f, api.DescribeACLs) }
func FuzzCreateACLs(f *testing.F)                 { fuzzCold(f, api.CreateACLs) }
func FuzzDeleteACLs(f *testing.F)                 { fuzzCold(f, api.DeleteACLs) }
func FuzzSASLHandshake(f *testing.F)              { fuzzCold(f, api.SASLHandshake) }
func FuzzSASLAuthenticate(f *testing.F)           { fuzzCold(f, api.SASLAuthenticate) }
func FuzzDescribeClientQuotas(f *testing.F)       { fuzzCold(f, api.DescribeClientQuotas) }
func FuzzDescribeUserSCRAM(f *testing.F)          { fuzzCold(f, api.DescribeUserSCRAM) }
func FuzzAlterUserSCRAM(f *testing.F)             { fuzzCold(f, api.AlterUserSCRAM) }

// Each key served has a target.
func TestEachDecoderIsFuzzed(t *testing.T) {
	for _, row := range slices.Concat(api.Served, api.ByController) {
		if fuzzed[row.Key] == nil {
			t.Errorf("%v has no fuzz target", row.Key)
		}
	}
}

// rowOf returns the row of a key, and whether only the controller's listeners have it.
func rowOf(key api.Key) (row api.Range, control bool) {
	if row, ok := api.Lookup(key); ok {
		return row, false
	}
	row, control = api.Find(api.ByController, key)
	return row, control
}

// versionOf folds a number into the versions served.
func versionOf(key api.Key, n uint8) int16 {
	row, _ := rowOf(key)
	least := max(row.Min, row.Refused)
	return least + int16(n)%(row.Max-least+1)
}

// rawBody is the frame of a request with this body and an honest header.
func rawBody(key api.Key, version int16, body []byte) Frame {
	data := appendI32(appendI16(appendI16(nil, int16(key)), version), 1)
	data = appendString(data, "fuzz", false)
	data = appendNoTags(data, flexible(key, version))
	return Frame{Key: key, Version: version, Correlation: 1, Data: append(data, body...)}
}

// What a decoder may allocate: fixed, and for each byte it was given. An element of a few bytes becomes a structure of a hundred.
const (
	costFixed   = 16 << 10
	costPerByte = 64
)

// decodeBounded decodes a frame on a new connection and holds the decoder to its bound.
func decodeBounded(t *testing.T, env *Env, f Frame) (c *Conn, v Verdict, err error) {
	cost := allocs.Over(costFixed+costPerByte*uint64(len(f.Data)), func() {
		_, control := rowOf(f.Key)
		c = NewConn(Info{Peer: "fuzz", Control: control})
		v, err = c.Frame(env, f)
	})
	if cost > 0 {
		t.Fatalf("%v v%d: %d bytes allocated for %d, %v", f.Key, f.Version, cost, len(f.Data), err)
	}
	return c, v, err
}

// fuzzCold: kmsg decodes these, behind our walk. No panic, bounded memory, and what is taken encodes to something that is taken again as the same.
func fuzzCold(f *testing.F, key api.Key) {
	row, _ := rowOf(key)
	for version := row.Min; version <= row.Max; version++ {
		for _, req := range coldRequests() {
			if api.Key(req.Key()) == key {
				req.SetVersion(version)
				f.Add(uint8(version-row.Min), req.AppendTo(nil))
			}
		}
		empty := kmsg.RequestForKey(int16(key))
		empty.SetVersion(version)
		f.Add(uint8(version-row.Min), empty.AppendTo(nil))
	}
	f.Fuzz(func(t *testing.T, n uint8, body []byte) {
		version := versionOf(key, n)
		c, v, err := decodeBounded(t, &Env{}, rawBody(key, version, body))
		if err != nil {
			if !strings.Contains(err.Error(), "fuzz") || !strings.Contains(err.Error(), key.String()) {
				t.Fatalf("the error names neither peer nor key: %v", err)
			}
			return
		}
		if v.Request == nil {
			if out, ok := c.Next(); !ok || len(gather(out)) < 12 {
				t.Fatal("what the connection decides is not answered at once")
			}
			return
		}
		again := v.Request.Body.AppendTo(nil)
		second, err := decodeBody(v.Request.Key, v.Request.Version, again)
		if err != nil || !bytes.Equal(second.AppendTo(nil), again) {
			t.Fatalf("v%d: %x is taken, its encoding %x is not: %v", version, body, again, err)
		}
	})
}

// The shapes of the two requests that we decode by hand. Here only: the walk keeps kmsg from counts it would take for minutes.
var walkedShapes = map[api.Key]request.Shape{
	api.Produce: {request.Text().Since(3).OrNull(3), request.Fixed(2), request.Fixed(4),
		request.Array(request.Text().Until(12), request.Fixed(16).Since(13),
			request.Array(request.Fixed(4), request.Bytes()))},
	api.Fetch: {request.Fixed(4).Until(14), request.Fixed(4 + 4 + 4 + 1), request.Fixed(4 + 4).Since(7),
		request.Array(request.Text().Until(12), request.Fixed(16).Since(13),
			request.Array(request.Fixed(4), request.Fixed(4).Since(9), request.Fixed(8), request.Fixed(4).Since(12),
				request.Fixed(8).Since(5), request.Fixed(4))),
		request.Array(request.Text().Until(12), request.Fixed(16).Since(13), request.List(request.Fixed(4))).Since(7),
		request.Text().Since(11)},
}

// refusals are what we refuse and kmsg takes: our caps, and a malformed tagged field that kmsg does not know.
var refusals = []string{"the limit is", "exceed the limit", "ReplicaState"}

// judgeVerdict decodes with kmsg what the shape says can be decoded, and demands the same verdict. It returns false where we refuse.
func judgeVerdict(t *testing.T, f Frame, ours error, k kmsg.Request) bool {
	c := cursor{b: f.Data}
	k.SetVersion(f.Version)
	readHeader(&c, k.IsFlexible())
	body := c.b
	if walk(&c, walkedShapes[f.Key], f.Version); c.err != nil {
		if ours == nil {
			t.Fatalf("%v v%d: taken, though its shape is wrong: %v", f.Key, f.Version, c.err)
		}
		return false
	}
	theirs := k.ReadFrom(body)
	known := func(words string) bool { return strings.Contains(ours.Error(), words) }
	switch {
	case ours == nil && theirs != nil:
		if f.Key == api.Produce || f.Version < fetchFlexible { // in later ones kmsg also reads tagged fields of replicas, which we pass over
			t.Fatalf("kmsg refuses what we take: %v", theirs)
		}
		return false
	case ours != nil && theirs == nil && !slices.ContainsFunc(refusals, known):
		t.Fatalf("%v v%d: we refuse what kmsg takes: %v", f.Key, f.Version, ours)
	}
	return ours == nil
}

func FuzzProduce(f *testing.F) {
	r := rand.New(rand.NewPCG(6, 6))
	for version := int16(3); version <= 13; version++ {
		for range 3 {
			f.Add(uint8(version-3), randProduce(r, version).AppendTo(nil))
		}
	}
	f.Fuzz(func(t *testing.T, n uint8, body []byte) {
		fr := rawBody(api.Produce, versionOf(api.Produce, n), body)
		fr.ID = 1
		c, v, err := decodeBounded(t, &Env{Prepare: plainPrepare}, fr)
		var k kmsg.ProduceRequest
		if !judgeVerdict(t, fr, err, &k) {
			return
		}
		checkFuzzProduce(t, &k, v)
		if _, ok := c.Next(); ok && fr.Version >= 3 {
			t.Fatal("answered before the core has")
		}
	})
}

// checkFuzzProduce: what we take kmsg takes, with the same records in the same places.
func checkFuzzProduce(t *testing.T, k *kmsg.ProduceRequest, v Verdict) {
	got := v.Request.Produce
	tx := ""
	if k.TransactionID != nil {
		tx = *k.TransactionID
	}
	if got.Acks != k.Acks || got.TimeoutMs != k.TimeoutMillis || got.TransactionalID != tx {
		t.Fatalf("got  %+v\nkmsg %+v", got, k)
	}
	var i int
	for _, topic := range k.Topics {
		for _, p := range topic.Partitions {
			if i >= len(got.Partitions) {
				t.Fatal("kmsg sees more partitions")
			}
			our := got.Partitions[i]
			i++
			if our.Topic != topic.Topic || our.Partition != p.Partition || k.Version >= 3 && !bytes.Equal(our.Batch.Data, p.Records) {
				t.Fatalf("partition %d: %+v, kmsg %+v", i, our, p)
			}
		}
	}
	if i != len(got.Partitions) {
		t.Fatal("kmsg sees fewer partitions")
	}
}

func FuzzFetch(f *testing.F) {
	r := rand.New(rand.NewPCG(7, 7))
	row, _ := api.Lookup(api.Fetch)
	for version := row.Min; version <= row.Max; version++ {
		for range 3 {
			f.Add(uint8(version-row.Min), randFetch(r, version).AppendTo(nil))
		}
	}
	f.Fuzz(func(t *testing.T, n uint8, body []byte) {
		fr := rawBody(api.Fetch, versionOf(api.Fetch, n), body)
		_, v, err := decodeBounded(t, &Env{}, fr)
		var k kmsg.FetchRequest
		if !judgeVerdict(t, fr, err, &k) {
			return
		}
		got, want := v.Request.Fetch, wantFetch(&k)
		if fr.Version >= 15 {
			want.ReplicaID, want.ReplicaEpoch = got.ReplicaID, got.ReplicaEpoch // in a tagged field: the last of several counts for us, the first for kmsg
		}
		same := got.SessionID == want.SessionID && got.SessionEpoch == want.SessionEpoch && got.MaxWaitMs == want.MaxWaitMs && got.MinBytes == want.MinBytes &&
			got.MaxBytes == want.MaxBytes && got.Isolation == want.Isolation && got.ReplicaID == want.ReplicaID && got.ReplicaEpoch == want.ReplicaEpoch && got.Rack == want.Rack
		if !same || !slices.Equal(got.Partitions, want.Partitions) || !slices.Equal(got.Forgotten, want.Forgotten) {
			t.Fatalf("got  %+v\nkmsg %+v", got, want)
		}
	})
}

// FuzzHeader: any key, any version, any header: an error that says what and who, or a request.
func FuzzHeader(f *testing.F) {
	for _, req := range coldRequests() {
		row, _ := rowOf(api.Key(req.Key()))
		for _, version := range []int16{row.Min, row.Max, row.Max + 1} {
			req.SetVersion(version)
			f.Add(frameOf(1, req).Data)
		}
	}
	f.Add(appendI32(appendI16(appendI16(nil, 18), 99), 1))
	f.Fuzz(func(t *testing.T, data []byte) {
		if len(data) < frameMin {
			return
		}
		h := cursor{b: data}
		fr := Frame{Key: api.Key(h.i16()), Version: h.i16(), Correlation: h.i32(), Data: data, ID: 1}
		c, v, err := decodeBounded(t, &Env{Prepare: plainPrepare}, fr)
		row, control := rowOf(fr.Key)
		_, served := api.Find(api.Table(control), fr.Key)
		switch {
		case err != nil:
			if fr.Key == api.ApiVersions && (fr.Version < row.Min || fr.Version > row.Max) {
				t.Fatalf("ApiVersions of an unknown version must be answered: %v", err)
			}
		case !served:
			t.Fatal("a key that is not served is taken")
		case !v.Submit:
			if out, ok := c.Next(); !ok && !v.slot.silent || ok && !out.Close && len(gather(out)) < 8 {
				t.Fatal("neither the core's nor answered")
			}
		}
	})
}
