package join

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
)

// Running is what a running cluster says of itself.
type Running struct {
	Address    string // that was asked
	ID         string
	Levels     map[string]int16 // finalized
	Brokers    []Broker         // by id
	Leader     int32            // of the quorum; -1: not known
	Voters     []Voter          // by id; none: not known
	Partitions []Partition
	Moving     []string // partitions that a reassignment moves
	Unknown    []string // what could not be learnt, and why
}

// Broker is a broker that is registered.
type Broker struct {
	ID       int32
	Address  string // as clients of the listener are told
	Fenced   bool
	Silent   string            // why it cannot be asked; empty: it can
	Ours     bool              // of this release's make
	Settings map[string]string // static ones, as far as they matter
}

// Voter is a controller of the quorum.
type Voter struct {
	ID       int32
	Address  string // empty: not told
	BehindMs int64  // since it last had all that the leader had, by the leader's clock
}

// Partition is one partition of a topic.
type Partition struct {
	Topic    string
	Number   int32
	Leader   int32
	Replicas []int32
	InSync   []int32
}

// Look asks the broker at an address, and then each broker that it names. An error means that nothing
// can be said.
func (c *Client) Look(ctx context.Context, address string) (*Running, error) {
	l, err := c.connect(ctx, address)
	if err != nil {
		return nil, err
	}
	defer l.close()
	r := &Running{Address: address, Levels: map[string]int16{}, Leader: int32(record.NoNode)}
	for _, f := range l.versions.FinalizedFeatures {
		r.Levels[f.Name] = f.MaxVersionLevel
	}
	if err := r.cluster(l); err != nil {
		return nil, err
	}
	if err := r.metadata(l); err != nil {
		return nil, err
	}
	c.eachBroker(ctx, r)
	r.learn("the quorum", l.patiently(r.quorum))
	r.learn("reassignments", c.anywhere(ctx, r, l, r.moves))
	return r, nil
}

// learn notes what could not be learnt.
func (r *Running) learn(what string, err error) {
	if err != nil {
		r.Unknown = append(r.Unknown, what+": "+err.Error())
	}
}

// refusal is the error of what a broker answers with a code.
type refusal struct {
	code errcode.Code
	text string
}

func (r *refusal) Error() string { return r.text }

// refused returns a refusal; nil: the code is none.
func refused(l *link, what string, code int16, message *string) error {
	if errcode.Code(code) == errcode.None {
		return nil
	}
	text := errcode.Code(code).String()
	if message != nil && *message != "" {
		text += ": " + *message
	}
	return &refusal{errcode.Code(code), fmt.Sprintf("the node at %s responded to the %s request with the error %s",
		l.address, what, text)}
}

// passing are refusals that end by themselves, when a controller or a coordinator has taken over.
var passing = []errcode.Code{errcode.NotLeaderOrFollower, errcode.LeaderNotAvailable, errcode.NotController,
	errcode.CoordinatorLoadInProgress, errcode.CoordinatorNotAvailable, errcode.NotCoordinator, errcode.RequestTimedOut}

// retryPause is between two tries of what was refused and may pass.
const retryPause = 100 * time.Millisecond

// patiently asks again what is refused and may pass, for as long as an answer may take.
func (l *link) patiently(ask func(*link) error) error {
	for until := time.Now().Add(l.timeout); ; time.Sleep(retryPause) {
		err := ask(l)
		if r := new(refusal); !errors.As(err, &r) || !slices.Contains(passing, r.code) || time.Now().After(until) {
			return err
		}
	}
}

func (r *Running) cluster(l *link) error {
	req := kmsg.NewPtrDescribeClusterRequest()
	req.EndpointType, req.IncludeFencedBrokers = 1, true
	answer, err := l.ask(req)
	if err != nil {
		return err
	}
	resp := answer.(*kmsg.DescribeClusterResponse)
	if err := refused(l, "DescribeCluster", resp.ErrorCode, resp.ErrorMessage); err != nil {
		return err
	}
	r.ID = resp.ClusterID
	for i := range resp.Brokers {
		b := &resp.Brokers[i]
		r.Brokers = append(r.Brokers, Broker{ID: b.NodeID, Fenced: b.IsFenced,
			Address: net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))})
	}
	slices.SortFunc(r.Brokers, func(a, b Broker) int { return int(a.ID) - int(b.ID) })
	return nil
}

func (r *Running) metadata(l *link) error {
	answer, err := l.ask(kmsg.NewPtrMetadataRequest()) // of all topics
	if err != nil {
		return err
	}
	resp := answer.(*kmsg.MetadataResponse)
	for i := range resp.Topics {
		t := &resp.Topics[i]
		if t.Topic == nil {
			continue
		}
		for j := range t.Partitions {
			p := &t.Partitions[j]
			r.Partitions = append(r.Partitions, Partition{*t.Topic, p.Partition, p.Leader, p.Replicas, p.ISR})
		}
	}
	return nil
}

func (r *Running) quorum(l *link) error {
	req := kmsg.NewPtrDescribeQuorumRequest()
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic = "__cluster_metadata"
	topic.Partitions = append(topic.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
	req.Topics = append(req.Topics, topic)
	answer, err := l.ask(req)
	if err != nil {
		return err
	}
	resp := answer.(*kmsg.DescribeQuorumResponse)
	if err := refused(l, "DescribeQuorum", resp.ErrorCode, resp.ErrorMessage); err != nil {
		return err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return errors.New("the DescribeQuorum response does not describe exactly the metadata partition")
	}
	p := &resp.Topics[0].Partitions[0]
	if err := refused(l, "DescribeQuorum", p.ErrorCode, p.ErrorMessage); err != nil {
		return err
	}
	r.Leader = p.LeaderID
	addresses := map[int32]string{}
	for _, n := range resp.Nodes {
		if len(n.Listeners) > 0 {
			addresses[n.NodeID] = net.JoinHostPort(n.Listeners[0].Host, strconv.Itoa(int(n.Listeners[0].Port)))
		}
	}
	var latest int64
	for i := range p.CurrentVoters {
		latest = max(latest, p.CurrentVoters[i].LastCaughtUpTimestamp)
	}
	for i := range p.CurrentVoters {
		v := &p.CurrentVoters[i]
		behind := int64(0)
		if v.ReplicaID != p.LeaderID {
			behind = latest - v.LastCaughtUpTimestamp
		}
		r.Voters = append(r.Voters, Voter{v.ReplicaID, addresses[v.ReplicaID], behind})
	}
	slices.SortFunc(r.Voters, func(a, b Voter) int { return int(a.ID) - int(b.ID) })
	return nil
}

func (r *Running) moves(l *link) error {
	req := kmsg.NewPtrListPartitionReassignmentsRequest()
	req.TimeoutMillis = int32(l.timeout.Milliseconds())
	answer, err := l.ask(req)
	if err != nil {
		return err
	}
	resp := answer.(*kmsg.ListPartitionReassignmentsResponse)
	if err := refused(l, "ListPartitionReassignments", resp.ErrorCode, resp.ErrorMessage); err != nil {
		return err
	}
	for i := range resp.Topics {
		for _, p := range resp.Topics[i].Partitions {
			r.Moving = append(r.Moving, fmt.Sprintf("%s-%d", resp.Topics[i].Topic, p.Partition))
		}
	}
	return nil
}

// anywhere asks the first broker that serves a request.
func (c *Client) anywhere(ctx context.Context, r *Running, first *link, ask func(*link) error) error {
	err := first.patiently(ask)
	for i := range r.Brokers {
		if !errors.Is(err, errNotServed) {
			return err
		}
		if b := &r.Brokers[i]; !b.Fenced && b.Silent == "" && b.Address != first.address {
			l, other := c.connect(ctx, b.Address)
			if other != nil {
				continue
			}
			err = l.patiently(ask)
			l.close()
		}
	}
	return err
}

// atOnce is how many brokers are asked at a time.
const atOnce = 16

// eachBroker asks every broker for what it alone can say.
func (c *Client) eachBroker(ctx context.Context, r *Running) {
	var all sync.WaitGroup
	turns := make(chan struct{}, atOnce)
	for i := range r.Brokers {
		b := &r.Brokers[i]
		if b.Fenced {
			continue
		}
		all.Go(func() {
			turns <- struct{}{}
			defer func() { <-turns }()
			if err := c.broker(ctx, b); err != nil {
				b.Silent = err.Error()
			}
		})
	}
	all.Wait()
}

// voters is the quorum as controller.quorum.voters has it.
func (r *Running) voters() string {
	var out []string
	for _, v := range r.Voters {
		address := v.Address
		if address == "" {
			address = "HOST:PORT"
		}
		out = append(out, fmt.Sprintf("%d@%s", v.ID, address))
	}
	return strings.Join(out, ",")
}
