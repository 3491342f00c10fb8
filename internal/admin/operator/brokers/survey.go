// Package brokers connects the Kubernetes operator to the Odradek nodes. It reads the cluster state for the planner,
// and executes the planner's actions that use the Kafka protocol.
package brokers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/moves"
	"odradek/core/errcode"
	"odradek/internal/admin/operator/planner"
)

// maxVoterLag is the number of milliseconds after which a voter no longer counts as caught up.
const maxVoterLag = 5000

// diskRoomBytes is the free space at which a broker stops treating a log directory as full.
const diskRoomBytes = 32 << 20

// Survey is a snapshot of the cluster state: its brokers, partitions, quorum and reassignments.
type Survey struct {
	planner.Survey

	admin     *clientlib.Admin
	quorum    clientlib.Quorum
	placement *moves.Survey // set only while the cluster is scaling
	drain     *moves.Change // set only while nodes are being removed
}

// Read takes a snapshot of the cluster state. It describes the log directories only while the cluster is scaling, and
// those of the unready pods in state, because that request slows down producers.
func Read(ctx context.Context, admin *clientlib.Admin, state *planner.State) (*Survey, error) {
	s := &Survey{admin: admin}
	if restricted, err := admin.Restricted(ctx); err != nil {
		return nil, err
	} else if restricted {
		return nil, errors.New("the principal of the nodes cannot describe all topics; add it to super.users")
	}
	// Read which brokers are cordoned before reading the partitions. A broker that is already cordoned cannot receive a
	// new replica, so the snapshot includes all of its replicas.
	if state.Scaling() {
		if err := s.readMoves(ctx, state.Leaving()); err != nil {
			return nil, err
		}
	}
	full := fullBrokers(ctx, admin, state.Pods)
	for _, read := range []func(context.Context) error{s.readPartitions, s.readBrokers, s.readQuorum} {
		if err := read(ctx); err != nil {
			return nil, err
		}
	}
	for i := range s.Brokers {
		s.Brokers[i].Full = slices.Contains(full, s.Brokers[i].ID)
	}
	return s, nil
}

// fullBrokers returns the unready nodes that report a full log directory. It omits a node that does not respond.
func fullBrokers(ctx context.Context, admin *clientlib.Admin, pods []planner.Pod) []int32 {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	isFull := func(d clientlib.LogDir) bool { return d.Err == nil && d.FreeBytes >= 0 && d.FreeBytes < diskRoomBytes }
	var requests sync.WaitGroup
	full := slices.Repeat([]int32{-1}, len(pods))
	for i, p := range pods {
		if p.Running && !p.Ready && !p.Terminating {
			requests.Go(func() {
				if dirs, _ := admin.LogDirs(ctx, p.ID); slices.ContainsFunc(dirs, isFull) {
					full[i] = p.ID
				}
			})
		}
	}
	requests.Wait()
	return slices.DeleteFunc(full, func(id int32) bool { return id < 0 })
}

func (s *Survey) readMoves(ctx context.Context, leaving []int32) (err error) {
	mover := &moves.Mover{Admin: s.admin}
	if s.placement, err = mover.Survey(ctx); err != nil {
		return err
	}
	if list := new(moves.Watcher).Progress(ctx, mover, s.placement); len(list) > 0 {
		if s.Moves = moves.Sum(list); list[0].Blocked {
			s.Moves += fmt.Sprintf("; %s-%d: %s", list[0].Topic, list[0].Partition, list[0].WaitsFor)
		}
	}
	if len(leaving) == 0 {
		return nil
	}
	if s.drain, err = (&moves.Drain{Brokers: leaving}).Plan(ctx, mover, s.placement); err != nil {
		return err
	}
	if s.NeedsDrain = len(s.drain.Moves) > 0; len(s.drain.Stuck) > 0 {
		first := s.drain.Stuck[0]
		s.DrainObstacle = fmt.Sprintf("partition %s-%d cannot leave broker %d: %s", first.Topic, first.Partition,
			first.Broker, first.Why)
	}
	return nil
}

func (s *Survey) readPartitions(ctx context.Context) error {
	const key = "min.insync.replicas"
	topics, err := s.admin.TopicsMoving(ctx)
	if err != nil {
		return err
	}
	names := make([]string, len(topics))
	for i := range topics {
		names[i] = topics[i].Name
	}
	values, err := s.admin.TopicValues(ctx, names, key)
	if err != nil && clientlib.Code(err) != errcode.UnknownTopicOrPartition {
		return err
	}
	for _, t := range topics {
		minISR, unknown := strconv.Atoi(values[t.Name][key])
		for _, p := range t.Partitions {
			if unknown != nil { // the topic has just been created or deleted
				minISR = len(p.Replicas)
			}
			copying := slices.DeleteFunc(p.Adding, func(id int32) bool { return slices.Contains(p.ISR, id) })
			s.Partitions = append(s.Partitions, planner.Partition{Topic: t.Name, Index: p.Partition,
				Replicas: p.Replicas, Copying: copying, ISR: p.ISR, MinISR: minISR})
		}
	}
	return nil
}

func (s *Survey) readBrokers(ctx context.Context) error {
	registered, err := s.admin.Registered(ctx)
	for _, b := range registered {
		cordoned := s.placement != nil && s.placement.Broker(b.ID) != nil && s.placement.Broker(b.ID).Cordoned()
		s.Brokers = append(s.Brokers, planner.Broker{ID: b.ID, Online: !b.Fenced, Cordoned: cordoned})
	}
	return err
}

// readQuorum reads the state of the controller quorum. To avoid clock skew, it measures each voter's lag against the
// latest timestamp from the active controller, not against the local clock.
func (s *Survey) readQuorum(ctx context.Context) (err error) {
	if s.quorum, err = s.admin.Quorum(ctx); err != nil {
		return err
	}
	s.Leader, s.StaticQuorum = s.quorum.Leader, !s.quorum.Dynamic()
	var now int64
	for _, v := range s.quorum.Voters {
		now = max(now, v.LastFetch)
	}
	for _, v := range s.quorum.Voters {
		current := v.ID == s.Leader || v.LastCaughtUp > 0 && now-v.LastCaughtUp <= maxVoterLag
		s.Voters = append(s.Voters, planner.Voter{ID: v.ID, CaughtUp: current && s.quorum.CannotVote[v.ID] == ""})
	}
	return nil
}
