// Package largecluster counts the work that failures and restarts cause in a large cluster. Start reading at Run.
//
// Every controller and broker is the real core, and the nodes exchange real Kafka frames through net/wire. The clock,
// the network and the disks are models, the partitions hold no records, and a step takes no simulated time. The main
// simulator's disks and oracles are too costly at this size.
//
// See design record 74.
package largecluster

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/errcode"
	"odradek/core/record"
)

const (
	controllers       = 3 // nodes 0 to 2; the brokers follow
	replicationFactor = 3

	// adminConn is the connection on which topics are created.
	adminConn = contract.LoopbackConn - 1

	// settleTime is how long counting continues after the cluster has converged. Followers poll a new
	// leader more often for a second, and those fetches belong to the scenario that caused them.
	settleTime = second

	// maxBrokers keeps each broker below its limit of 1,000 follower fetch sessions.
	maxBrokers = 1000
)

// Plan describes a cluster.
type Plan struct {
	Brokers         int `json:"brokers"`
	Partitions      int `json:"partitions"`
	TopicPartitions int `json:"partitions_per_topic"`
	Restarts        int `json:"restarts"` // how many brokers the rolling restart covers
}

// Validate returns an error if the cluster cannot be simulated.
func (p Plan) Validate() error {
	switch {
	case p.Brokers < replicationFactor || p.Brokers > maxBrokers:
		return fmt.Errorf("the number of brokers is %d: use %d to %d", p.Brokers, replicationFactor, maxBrokers)
	case p.Partitions < 1:
		return fmt.Errorf("the number of partitions is %d: use at least 1", p.Partitions)
	case p.TopicPartitions < 1 || p.TopicPartitions >= controller.MaxRecords:
		return fmt.Errorf("the number of partitions per topic is %d: use 1 to %d", p.TopicPartitions,
			controller.MaxRecords-1)
	case p.Restarts < 1 || p.Restarts > p.Brokers:
		return fmt.Errorf("the number of restarts is %d: use 1 to %d, the number of brokers", p.Restarts, p.Brokers)
	}
	return nil
}

type cluster struct {
	queue
	plan       Plan
	nodes      []*node // the index is the node ID
	partitions int     // created so far
	shared     sharedMemory
	timer      Timer
	counts     Result // of the current scenario
	err        error  // the first failure of a node

	adminResponse kmsg.Response
}

// Run creates the cluster and runs the scenarios one after another. It calls report after each
// scenario, and returns an error if a node fails or the cluster does not converge.
func Run(plan Plan, timer Timer, report func(Result)) error {
	if err := plan.Validate(); err != nil {
		return err
	}
	c := newCluster(plan, timer)
	for _, s := range scenarios {
		c.counts = Result{Scenario: s.name}
		began := c.now
		if err := s.run(c); err != nil {
			return fmt.Errorf("scenario %q: %w", s.name, err)
		}
		c.counts.Milliseconds = int64((c.now - began) / millisecond)
		if c.run(settleTime); c.err != nil {
			return fmt.Errorf("after scenario %q: %w", s.name, c.err)
		}
		report(c.counts)
	}
	return nil
}

func newCluster(plan Plan, timer Timer) *cluster {
	c := &cluster{plan: plan, shared: sharedMemory{}, timer: timer}
	for id := range record.NodeID(controllers + plan.Brokers) {
		c.nodes = append(c.nodes, &node{cluster: c, id: id, broker: id >= controllers,
			disk: disk{files: map[string][]byte{}}})
	}
	return c
}

func (c *cluster) run(span contract.Instant) {
	for until := c.now + span; c.err == nil && c.runNext(until); {
	}
}

// create starts the nodes and creates the topics, with as many in each request as the controller accepts.
func (c *cluster) create() error {
	for _, n := range c.nodes {
		n.start()
	}
	for topics := 0; ; {
		if err := c.converge(); err != nil || c.partitions == c.plan.Partitions {
			return err
		}
		req := kmsg.NewPtrCreateTopicsRequest()
		req.Version, req.TimeoutMillis = 7, 60_000
		for range controller.MaxRecords / (c.plan.TopicPartitions + 1) {
			if n := min(c.plan.TopicPartitions, c.plan.Partitions-c.partitions); n > 0 {
				req.Topics = append(req.Topics, kmsg.CreateTopicsRequestTopic{Topic: fmt.Sprint("topic-", topics),
					NumPartitions: int32(n), ReplicationFactor: replicationFactor})
				topics, c.partitions = topics+1, c.partitions+n
			}
		}
		if err := c.createTopics(req); err != nil {
			return err
		}
	}
}

func (c *cluster) createTopics(req *kmsg.CreateTopicsRequest) error {
	c.adminResponse = nil
	c.active().step(contract.Event{Kind: contract.EvRequest,
		Request: &contract.Request{Conn: adminConn, Key: api.CreateTopics, Version: req.Version, Body: req}})
	if err := c.await(func() string {
		if c.adminResponse == nil {
			return "CreateTopics has no response"
		}
		return ""
	}); err != nil {
		return err
	}
	for _, t := range c.adminResponse.(*kmsg.CreateTopicsResponse).Topics {
		if code := errcode.Code(t.ErrorCode); code != errcode.None {
			return fmt.Errorf("cannot create %s: %v", t.Topic, code)
		}
	}
	return nil
}
