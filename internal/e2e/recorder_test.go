package e2e

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"odradek/core/contract"
	"odradek/core/recording"
	"odradek/core/security"
	"odradek/core/stream"
	"odradek/disk/archive"
	"odradek/internal/e2e/brokers"
)

// TestRecordingsKeepSecrets checks that flight recordings contain no confidential data. The test puts a marker string
// in every confidential value. Those values reach three nodes in requests, in forwarded and replicated data, in the
// state that a node loads after a restart, and in state snapshots. No recording may contain the marker.
func TestRecordingsKeepSecrets(t *testing.T) {
	t.Parallel()
	places := brokers.Loopback(3, t.TempDir())
	in := startIncident(t, places, map[string]string{"recorder.max.bytes": "8388608",
		"listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
		"inter.broker.listener.name":     "PLAINTEXT", "sasl.mechanism.inter.broker.protocol": "PLAIN",
		"sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256", "super.users": "User:MARKEDadmin;User:ANONYMOUS",
		"sasl.jaas.config": `org.apache.kafka.common.security.plain.PlainLoginModule required username="MARKEDadmin" ` +
			`password="MARKEDpassword" user_MARKEDadmin="MARKEDpassword";`,
		"authorizer.class.name":       "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"delegation.token.secret.key": "MARKEDkey", "offsets.topic.num.partitions": "3",
		"transaction.state.log.num.partitions": "1", "group.initial.rebalance.delay.ms": "0",
		"metadata.log.max.record.bytes.between.snapshots": "2000"})
	login := kgo.SASL(plain.Auth{User: "MARKEDadmin", Pass: "MARKEDpassword"}.AsMechanism())
	cl := clientOf(t, in.Bootstrap(), login, kgo.ProducerBatchCompression(kgo.NoCompression()))
	in.admin = kadm.NewClient(cl)
	until(t, "the topic is made", func() bool {
		_, err := in.admin.CreateTopic(in.ctx, 3, 3, nil, "orders")
		return err == nil
	})
	secrets := append(sendMarkedAdminRequests(in, cl), []byte("MARKED"))
	sendMarkedGroupRequests(in, cl)
	produceMarkedRecords(in, cl, clientOf(t, in.Bootstrap(), login, kgo.TransactionalID("till"),
		kgo.ProducerBatchCompression(kgo.NoCompression())))
	// The restart loads metadata and groups, and a later chunk of the recording starts with a snapshot of that state.
	for _, m := range in.Nodes {
		in.must(m.Stop(time.Minute))
		in.must(m.Again())
		_, err := in.AwaitInSync(in.ctx, cl, "orders", "__consumer_offsets")
		in.must(err)
	}
	until(t, "a coordinator serves", func() bool {
		offsets, err := in.admin.FetchOffsets(in.ctx, "billing")
		return err == nil && offsets["orders"][0].Metadata == "MARKED note"
	})
	for _, m := range in.Nodes {
		fillRecordingChunk(in, cl, m)
	}
	in.End()
	for _, m := range in.Nodes {
		for _, piece := range recordedChunks(in, m) {
			for _, secret := range secrets {
				if at := bytes.Index(piece, secret); at >= 0 {
					t.Errorf("node %d recorded a secret: %q", m.ID, piece[max(at-60, 0):min(at+60, len(piece))])
				}
			}
		}
		in.expectReplaySucceeds(m)
	}
}

func sendMarkedAdminRequests(in *incident, cl *kgo.Client) (secrets [][]byte) {
	salted := bytes.Repeat([]byte("MARKED.."), 4)
	for _, user := range []string{"MARKEDalice", "MARKEDbob"} {
		_, err := in.admin.AlterUserSCRAMs(in.ctx, nil, []kadm.UpsertSCRAM{{User: user, Mechanism: kadm.ScramSha256,
			Iterations: 4096, Salt: []byte("MARKEDsalt"), SaltedPassword: salted}})
		in.must(err)
		_, err = in.admin.CreateACLs(in.ctx, kadm.NewACLs().Allow("User:"+user).Topics("orders").
			ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpRead))
		in.must(err)
		_, err = in.admin.AlterClientQuotas(in.ctx, []kadm.AlterClientQuotaEntry{{
			Entity: kadm.ClientQuotaEntity{{Type: "user", Name: &user}},
			Ops:    []kadm.AlterClientQuotaOp{{Key: "controller_mutation_rate", Value: 1000}}}})
		in.must(err)
	}
	stored := security.CredentialOf("", 1, nil, salted, 4096)
	secrets = append(secrets, stored.StoredKey, stored.ServerKey)
	_, err := in.admin.AlterUserSCRAMs(in.ctx, []kadm.DeleteSCRAM{{User: "MARKEDbob", Mechanism: kadm.ScramSha256}}, nil)
	in.must(err)
	_, err = in.admin.DeleteACLs(in.ctx, kadm.NewACLs().Allow("User:MARKEDbob").AllowHosts().Topics().
		ResourcePatternType(kadm.ACLPatternAny).Operations(kadm.OpAny))
	in.must(err)
	password := "MARKEDstore"
	_, err = in.admin.AlterBrokerConfigs(in.ctx, []kadm.AlterConfig{{Name: "listener.name.other.ssl.keystore.password",
		Value: &password}}, 1)
	in.must(err)
	for _, m := range in.Nodes { // Two of the nodes forward the request.
		create := kmsg.NewPtrCreateDelegationTokenRequest()
		create.Renewers = []kmsg.CreateDelegationTokenRequestRenewer{{PrincipalType: "User", PrincipalName: "MARKEDalice"}}
		token, err := create.RequestWith(in.ctx, cl.Broker(m.ID))
		in.must(err)
		renewed, err := (&kmsg.RenewDelegationTokenRequest{HMAC: token.HMAC, RenewTimeMillis: 3_600_000}).RequestWith(in.ctx, cl.Broker(m.ID))
		in.must(err)
		in.must(kerr.ErrorForCode(max(token.ErrorCode, renewed.ErrorCode)))
		secrets = append(secrets, token.HMAC, []byte(base64.StdEncoding.EncodeToString(token.HMAC)))
	}
	return secrets
}

func sendMarkedGroupRequests(in *incident, cl *kgo.Client) {
	subscription := (&kmsg.ConsumerMemberMetadata{Topics: []string{"orders"}, UserData: []byte("MARKED data")}).AppendTo(nil)
	assignment := (&kmsg.ConsumerMemberAssignment{UserData: []byte("MARKED data")}).AppendTo(nil)
	opaque := []byte("\x00\x01\x00\x20\x00\x20MARKED of Connect")
	for group, output := range map[string][2][]byte{"consumer": {subscription, assignment},
		"connect": {opaque, opaque}} {
		join := &kmsg.JoinGroupRequest{Group: group, SessionTimeoutMillis: 300_000, RebalanceTimeoutMillis: 1000,
			ProtocolType: group, Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: output[0]}}}
		var joined *kmsg.JoinGroupResponse
		until(in.T, "the member has joined", func() bool {
			var err error
			if joined, err = join.RequestWith(in.ctx, cl); err == nil {
				join.MemberID = joined.MemberID
			}
			return err == nil && joined.ErrorCode == 0
		})
		synced, err := (&kmsg.SyncGroupRequest{Group: group, Generation: joined.Generation, MemberID: join.MemberID,
			ProtocolType: &group, Protocol: joined.Protocol,
			GroupAssignment: []kmsg.SyncGroupRequestGroupAssignment{{MemberID: join.MemberID,
				MemberAssignment: output[1]}},
		}).RequestWith(in.ctx, cl)
		in.must(err)
		in.must(kerr.ErrorForCode(synced.ErrorCode))
	}
	offsets := kadm.Offsets{}
	offsets.Add(kadm.Offset{Topic: "orders", At: 1, LeaderEpoch: -1, Metadata: "MARKED note"})
	in.must(in.admin.CommitAllOffsets(in.ctx, "billing", offsets))
}

func produceMarkedRecords(in *incident, plain, transactional *kgo.Client) {
	in.must(transactional.BeginTransaction())
	for i := range 20 {
		for _, cl := range []*kgo.Client{plain, transactional} {
			in.must(cl.ProduceSync(in.ctx, &kgo.Record{Topic: "orders", Key: fmt.Append(nil, "MARKED key ", i),
				Value: []byte("MARKED value"), Headers: []kgo.RecordHeader{{Key: "MARKED", Value: []byte("MARKED")}}}).FirstErr())
		}
	}
	in.must(transactional.EndTransaction(in.ctx, kgo.TryCommit))
}

// fillRecordingChunk sends large requests to a node until the newest chunk of its recording starts with a state
// snapshot.
func fillRecordingChunk(in *incident, cl *kgo.Client, m *brokers.Member) {
	sent := 0
	until(in.T, "a piece with a state", func() bool {
		for range 20 {
			sent++
			req := &kmsg.ListGroupsRequest{StatesFilter: []string{fmt.Sprint(sent, strings.Repeat("?", 10_000))}}
			_, err := req.RequestWith(in.ctx, cl.Broker(m.ID))
			in.must(err)
		}
		pieces := recordedChunks(in, m)
		r, err := recording.NewReader(pieces[len(pieces)-1])
		return err == nil && r.State != nil
	})
}

// recordedChunks returns the decompressed chunks of a node's flight recording.
func recordedChunks(in *incident, m *brokers.Member) (all [][]byte) {
	pieces, err := archive.Open(m.Place.Data + ".recording")
	in.must(err)
	for _, p := range pieces {
		b, err := p.Bytes()
		in.must(err)
		all = append(all, b)
	}
	return all
}

// expectReplaySucceeds replays a node's whole recording, and then only its last chunk.
func (in *incident) expectReplaySucceeds(m *brokers.Member) {
	in.Helper()
	pieces, last := recordedChunks(in, m), filepath.Join(in.TempDir(), "last.odr")
	in.must(os.WriteFile(last, archive.Pack(nil, pieces[len(pieces)-1]), 0o600))
	for _, path := range []string{m.Place.Data + ".recording", last} {
		output, code := in.odradek("replay", path)
		if code != 0 || strings.Count(output, "all replayed") != strings.Count(output, " from 20") ||
			!strings.Contains(output, "all replayed") {
			in.Errorf("the replay of %s exited with %d:\n%s", path, code, output)
		}
	}
}

// The recording of a killed node contains every batch that the node acknowledged.
func TestRecordingOutlivesKill(t *testing.T) {
	t.Parallel()
	in := startIncident(t, brokers.Loopback(1, t.TempDir()), nil)
	neverFlush := "1000000000"
	in.createOrders(1, map[string]*string{"flush.messages": &neverFlush})
	cl := clientOf(t, in.Bootstrap(), kgo.ProducerLinger(0), kgo.RecordRetries(1), kgo.DisableIdempotentWrite())
	acknowledged, killed := int64(0), make(chan time.Time, 1)
	for cl.ProduceSync(in.ctx, &kgo.Record{Topic: "orders"}).FirstErr() == nil {
		if acknowledged++; acknowledged == 3000 {
			time.AfterFunc(10*time.Millisecond, func() {
				killed <- time.Now()
				in.Node(1).End()
				cl.Close()
			})
		}
	}
	until(t, "the node has ended", func() bool { return !in.Node(1).Running() })
	var step recording.Step
	written := int64(0)
	for _, piece := range recordedChunks(in, in.Node(1)) {
		r, err := recording.NewReader(piece)
		in.must(err)
		for more := true; more; more, err = r.Next(&step) {
			if in.must(err); step.Event != nil && step.Event.Kind == contract.EvWritten && step.Event.Stream != stream.Metadata {
				written = int64(step.Event.UpTo)
			}
		}
	}
	if written < acknowledged {
		t.Errorf("%d records were acknowledged, but the recording has only %d", acknowledged, written)
	}
	t.Logf("the last event is %d ms after the kill", int64(step.Now.Wall)-(<-killed).UnixMilli())
	in.expectReplaySucceeds(in.Node(1))
}
