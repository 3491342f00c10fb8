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

// Running is the state of a running cluster, as its brokers report it.
type Running struct {
	Address    string // the address that was queried
	ID         string
	Levels     map[string]int16 // finalized feature levels
	Brokers    []Broker         // sorted by ID
	Leader     int32            // the quorum leader, or -1 if unknown
	Voters     []Voter          // sorted by ID; empty if unknown
	Partitions []Partition
	Moving     []string // partitions that are being reassigned
	Unknown    []string // what could not be queried, and why
}

// Broker is a registered broker.
type Broker struct {
	ID       int32
	Address  string // the advertised address of the queried listener
	Fenced   bool
	Silent   string            // why it cannot be queried, or empty
	Ours     bool              // whether it runs Odradek
	Settings map[string]string // the relevant static properties
}

// Voter is a controller of the quorum.
type Voter struct {
	ID       int32
	Address  string // empty if not reported
	BehindMs int64  // the time since it was last caught up, by the leader's clock
}

// Partition is one partition of a topic.
type Partition struct {
	Topic    string
	Number   int32
	Leader   int32
	Replicas []int32
	InSync   []int32
}

// Look queries the broker at an address, and then every broker in its metadata. It returns an error only if it learns
// nothing about the cluster.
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
	if err := r.queryCluster(l); err != nil {
		return nil, err
	}
	if err := r.queryMetadata(l); err != nil {
		return nil, err
	}
	c.queryAllBrokers(ctx, r)
	r.noteUnknown("the quorum", l.retry(r.queryQuorum))
	r.noteUnknown("reassignments", c.onAnyBroker(ctx, r, l, r.queryReassignments))
	return r, nil
}

// noteUnknown records a query that failed.
func (r *Running) noteUnknown(what string, err error) {
	if err != nil {
		r.Unknown = append(r.Unknown, what+": "+err.Error())
	}
}

// codeError is an error code in a broker's response.
type codeError struct {
	code errcode.Code
	text string
}

func (r *codeError) Error() string { return r.text }

// responseError returns a codeError, or nil if code is NONE.
func responseError(l *brokerConn, what string, code int16, message *string) error {
	if errcode.Code(code) == errcode.None {
		return nil
	}
	text := errcode.Code(code).String()
	if message != nil && *message != "" {
		text += ": " + *message
	}
	return &codeError{errcode.Code(code), fmt.Sprintf("the node at %s responded to the %s request with the error %s",
		l.address, what, text)}
}

// retriableCodes are the errors that stop occurring once a controller or coordinator failover completes.
var retriableCodes = []errcode.Code{errcode.NotLeaderOrFollower, errcode.LeaderNotAvailable, errcode.NotController,
	errcode.CoordinatorLoadInProgress, errcode.CoordinatorNotAvailable, errcode.NotCoordinator, errcode.RequestTimedOut}

// retryBackoff is the delay between two attempts.
const retryBackoff = 100 * time.Millisecond

// retry repeats a query after a retriable error, for up to the request timeout.
func (l *brokerConn) retry(query func(*brokerConn) error) error {
	for until := time.Now().Add(l.timeout); ; time.Sleep(retryBackoff) {
		err := query(l)
		if r := new(codeError); !errors.As(err, &r) || !slices.Contains(retriableCodes, r.code) ||
			time.Now().After(until) {
			return err
		}
	}
}

func (r *Running) queryCluster(l *brokerConn) error {
	req := kmsg.NewPtrDescribeClusterRequest()
	req.EndpointType, req.IncludeFencedBrokers = 1, true
	response, err := l.request(req)
	if err != nil {
		return err
	}
	resp := response.(*kmsg.DescribeClusterResponse)
	if err := responseError(l, "DescribeCluster", resp.ErrorCode, resp.ErrorMessage); err != nil {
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

func (r *Running) queryMetadata(l *brokerConn) error {
	response, err := l.request(kmsg.NewPtrMetadataRequest()) // all topics
	if err != nil {
		return err
	}
	resp := response.(*kmsg.MetadataResponse)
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

func (r *Running) queryQuorum(l *brokerConn) error {
	req := kmsg.NewPtrDescribeQuorumRequest()
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic = "__cluster_metadata"
	topic.Partitions = append(topic.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
	req.Topics = append(req.Topics, topic)
	response, err := l.request(req)
	if err != nil {
		return err
	}
	resp := response.(*kmsg.DescribeQuorumResponse)
	if err := responseError(l, "DescribeQuorum", resp.ErrorCode, resp.ErrorMessage); err != nil {
		return err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return errors.New("the DescribeQuorum response does not describe exactly the metadata partition")
	}
	p := &resp.Topics[0].Partitions[0]
	if err := responseError(l, "DescribeQuorum", p.ErrorCode, p.ErrorMessage); err != nil {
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

func (r *Running) queryReassignments(l *brokerConn) error {
	req := kmsg.NewPtrListPartitionReassignmentsRequest()
	req.TimeoutMillis = int32(l.timeout.Milliseconds())
	response, err := l.request(req)
	if err != nil {
		return err
	}
	resp := response.(*kmsg.ListPartitionReassignmentsResponse)
	if err := responseError(l, "ListPartitionReassignments", resp.ErrorCode, resp.ErrorMessage); err != nil {
		return err
	}
	for i := range resp.Topics {
		for _, p := range resp.Topics[i].Partitions {
			r.Moving = append(r.Moving, fmt.Sprintf("%s-%d", resp.Topics[i].Topic, p.Partition))
		}
	}
	return nil
}

// onAnyBroker runs a query on the first broker that supports its request.
func (c *Client) onAnyBroker(ctx context.Context, r *Running, first *brokerConn, query func(*brokerConn) error) error {
	err := first.retry(query)
	for i := range r.Brokers {
		if !errors.Is(err, errNotServed) {
			return err
		}
		if b := &r.Brokers[i]; !b.Fenced && b.Silent == "" && b.Address != first.address {
			l, other := c.connect(ctx, b.Address)
			if other != nil {
				continue
			}
			err = l.retry(query)
			l.close()
		}
	}
	return err
}

// maxConcurrentQueries is how many brokers are queried at a time.
const maxConcurrentQueries = 16

// queryAllBrokers queries every unfenced broker for its own configuration.
func (c *Client) queryAllBrokers(ctx context.Context, r *Running) {
	var all sync.WaitGroup
	slots := make(chan struct{}, maxConcurrentQueries)
	for i := range r.Brokers {
		b := &r.Brokers[i]
		if b.Fenced {
			continue
		}
		all.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			if err := c.queryBrokerConfig(ctx, b); err != nil {
				b.Silent = err.Error()
			}
		})
	}
	all.Wait()
}

// voters formats the quorum as a value of controller.quorum.voters.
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
