package core

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
)

// A node warns about a mismatched partition count of an internal topic only if the cluster has Apache Kafka brokers.
func TestInternalTopicMismatchWarnsOnlyInMixedCluster(t *testing.T) {
	var logged []string
	n := &testNode{t: t, held: map[string]bool{}, out: &strings.Builder{}, files: map[string][]byte{}}
	n.watch = func(fx *contract.Effects) {
		for _, note := range fx.Notes {
			if note.Kind == contract.NoteCannotJoin {
				logged = append(logged, note.Fields[0].Value+"; "+note.Fields[1].Value)
			}
		}
	}
	n.command([]string{"boot"})
	n.command([]string{"create", "topic=__transaction_state", "partitions=3"})
	n.command([]string{"boot"})
	if len(logged) > 0 {
		t.Fatalf("without Kafka brokers the node logged %q", logged)
	}
	req := kmsg.NewPtrBrokerRegistrationRequest()
	req.BrokerID, req.ClusterID, req.IncarnationID = 9, n.core.ClusterID, [16]byte{9}
	for _, f := range []struct {
		name string
		most int16
	}{{"metadata.version", 30}, {"eligible.leader.replicas.version", 1}, {"group.version", 1},
		{"transaction.version", 2}, {"share.version", 2}, {"streams.version", 1}} {
		has := kmsg.NewBrokerRegistrationRequestFeature()
		has.Name, has.MaxSupportedVersion = f.name, f.most
		req.Features = append(req.Features, has)
	}
	n.request(fields{}, api.BrokerRegistration, 4, func(r *contract.Request) { r.Body = req })
	if _, ok := n.core.Committed.Broker(9); !ok {
		t.Fatal("the broker of Apache Kafka is not registered")
	}
	n.command([]string{"boot"})
	if len(logged) != 1 || !strings.Contains(logged[0], "__transaction_state has 3 partitions") ||
		!strings.Contains(logged[0], "set transaction.state.log.num.partitions=3") {
		t.Errorf("with a Kafka broker the node logged %q", logged)
	}
	logged = nil
	n.command([]string{"boot", "transaction.state.log.num.partitions=3"})
	if len(logged) > 0 {
		t.Errorf("with a matching count the node logged %q", logged)
	}
}
