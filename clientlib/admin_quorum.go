package clientlib

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/evidence"
	"odradek/core/record"
)

// Quorum is the metadata quorum as its leader knows it.
type Quorum struct {
	Leader        int32
	Epoch         int32
	HighWatermark int64
	Voters        []QuorumReplica // by id
	Observers     []QuorumReplica // by id
	// Endpoints are those of the voters by id, and of controllers that observe if the leader tells
	// them.
	Endpoints map[int32][]ControllerEndpoint
	// CannotVote explains, by id, why voters cannot vote. Only a leader of Odradek reports it.
	CannotVote map[int32]string
}

// Dynamic reports whether the voters stand in the metadata log, and can change (kraft.version 1).
func (q *Quorum) Dynamic() bool { return len(q.Voters) > 0 && q.Voters[0].Directory != "" }

// QuorumReplica is one node's copy of the metadata log. Times are in milliseconds since 1970; −1: unknown.
type QuorumReplica struct {
	ID           int32
	End          int64 // of its log, as it last fetched; −1: unknown
	LastFetch    int64
	LastCaughtUp int64
	Directory    string // id of the directory that holds it; empty: not told, as of static voters
}

// metadataLog is the name of the metadata log, whose quorum this is.
const metadataLog = "__cluster_metadata"

// Quorum describes the metadata quorum. Whatever broker is asked asks the leader.
func (a *Admin) Quorum(ctx context.Context) (Quorum, error) {
	req := kmsg.NewPtrDescribeQuorumRequest()
	t := kmsg.NewDescribeQuorumRequestTopic()
	t.Topic, t.Partitions = metadataLog, []kmsg.DescribeQuorumRequestTopicPartition{kmsg.NewDescribeQuorumRequestTopicPartition()}
	req.Topics = append(req.Topics, t)
	began := time.Now()
	resp, broker, err := ask(ctx, a, req, proto.Any(), func(r *kmsg.DescribeQuorumResponse) errcode.Code {
		if a.hadEnough(began) {
			return errcode.None
		}
		return errcode.Code(r.ErrorCode) // perhaps a leader is being elected
	})
	if err == nil {
		err = refusal("DescribeQuorum", "", -1, broker, resp.ErrorCode, resp.ErrorMessage)
	}
	if err == nil && (len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1) {
		err = &proto.Error{Op: "DescribeQuorum", Partition: -1, Broker: broker,
			Cause: errors.New(
				"the DescribeQuorum response should describe exactly one partition (the metadata log), but does not")}
	}
	if err != nil {
		return Quorum{}, err
	}
	p := &resp.Topics[0].Partitions[0]
	if err := refusal("DescribeQuorum", metadataLog, p.Partition, broker, p.ErrorCode, p.ErrorMessage); err != nil {
		return Quorum{}, err
	}
	endpoints := map[int32][]ControllerEndpoint{}
	for _, n := range resp.Nodes {
		for _, l := range n.Listeners {
			endpoints[n.NodeID] = append(endpoints[n.NodeID],
				ControllerEndpoint{l.Name, net.JoinHostPort(l.Host, strconv.Itoa(int(l.Port)))})
		}
	}
	return Quorum{p.LeaderID, p.LeaderEpoch, p.HighWatermark, quorumReplicas(p.CurrentVoters),
		quorumReplicas(p.Observers), endpoints, inabilities(p.CurrentVoters)}, nil
}

func inabilities(voters []kmsg.DescribeQuorumResponseTopicPartitionReplicaState) (why map[int32]string) {
	for i := range voters {
		text := "the node's disk was wiped or restored and the node has not rejoined yet, or the node runs without " +
			"the controller role"
		switch evidence.InabilityOf(&voters[i]) {
		case evidence.CanVote:
			continue
		case evidence.Disconnected:
			text = "the node is not connected to the quorum leader"
		}
		if why == nil {
			why = map[int32]string{}
		}
		why[voters[i].ReplicaID] = text
	}
	return why
}

func quorumReplicas(told []kmsg.DescribeQuorumResponseTopicPartitionReplicaState) (out []QuorumReplica) {
	for i := range told {
		r := &told[i]
		directory := ""
		if id := record.UUID(r.ReplicaDirectoryID); !id.IsZero() {
			directory = id.String()
		}
		out = append(out, QuorumReplica{r.ReplicaID, r.LogEndOffset, r.LastFetchTimestamp, r.LastCaughtUpTimestamp,
			directory})
	}
	slices.SortStableFunc(out, func(a, b QuorumReplica) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

// Registered is a broker that the controller knows, whether it serves or not.
type Registered struct {
	Broker
	Fenced bool // it does not serve: its session is over, or it is starting
	Kafka  bool // it is Apache Kafka, beside nodes of Odradek; false where nobody knows
}

// Registered lists the brokers, fenced ones too where the cluster tells of them (from Kafka 4.0). Which of them are
// Apache Kafka a node of Odradek knows; Kafka does not say.
func (a *Admin) Registered(ctx context.Context) ([]Registered, error) {
	brokers, _, err := a.registeredAt(ctx, proto.Any())
	return brokers, err
}

// registeredAt is Registered with the view of one broker. known reports whether that broker recognizes Kafka.
func (a *Admin) registeredAt(ctx context.Context, to proto.Target) (out []Registered, known bool, err error) {
	req := kmsg.NewPtrDescribeClusterRequest()
	req.EndpointType, req.IncludeFencedBrokers = 1, true
	req.UnknownTags.Set(api.TagOurs, nil)
	resp, broker, err := ask[*kmsg.DescribeClusterResponse](ctx, a, req, to, nil)
	if err == nil {
		err = refusal("DescribeCluster", "", -1, broker, resp.ErrorCode, resp.ErrorMessage)
	}
	if err != nil {
		return nil, false, err
	}
	ours := map[int32]bool{}
	for i := range resp.Brokers {
		b := &resp.Brokers[i]
		r := Registered{Broker: Broker{ID: b.NodeID, Address: net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))}, Fenced: b.IsFenced}
		if b.Rack != nil {
			r.Rack = *b.Rack
		}
		b.UnknownTags.Each(func(tag uint32, _ []byte) { ours[r.ID] = ours[r.ID] || tag == api.TagOurs })
		out = append(out, r)
	}
	for i := range out {
		out[i].Kafka = len(ours) > 0 && !ours[out[i].ID]
	}
	slices.SortFunc(out, func(a, b Registered) int { return cmp.Compare(a.ID, b.ID) })
	return out, len(ours) > 0, nil
}

// Eligible is who may lead a partition besides its ISR (KIP-966).
type Eligible struct {
	ELR       []int32 // have every committed record, and are not in sync now
	LastKnown []int32 // led last, when nobody else was left
}

// Eligible tells who may lead the partitions of topics besides their ISRs. A cluster that does not tell (before Kafka 3.8) has none.
func (a *Admin) Eligible(ctx context.Context, names ...string) (map[TopicPartition]Eligible, error) {
	out := map[TopicPartition]Eligible{}
	req := kmsg.NewPtrDescribeTopicPartitionsRequest()
	for _, name := range slices.Sorted(slices.Values(names)) {
		t := kmsg.NewDescribeTopicPartitionsRequestTopic()
		t.Topic = name
		req.Topics = append(req.Topics, t)
	}
	for len(req.Topics) > 0 {
		resp, _, err := ask[*kmsg.DescribeTopicPartitionsResponse](ctx, a, req, proto.Any(), nil)
		if errors.Is(err, proto.ErrUnsupported) {
			return out, nil
		}
		if err != nil {
			return nil, err
		}
		for i := range resp.Topics {
			t := &resp.Topics[i]
			for j := range t.Partitions {
				if p := &t.Partitions[j]; t.Topic != nil {
					out[TopicPartition{*t.Topic, p.Partition}] = Eligible{p.EligibleLeaderReplicas, p.LastKnownELR}
				}
			}
		}
		next := resp.NextCursor
		if next == nil || req.Cursor != nil && next.Topic == req.Cursor.Topic && next.Partition == req.Cursor.Partition {
			break // the end, or a broker that does not get on
		}
		req.Cursor = &kmsg.DescribeTopicPartitionsRequestCursor{Topic: next.Topic, Partition: next.Partition}
	}
	return out, nil
}
