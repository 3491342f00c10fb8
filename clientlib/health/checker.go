package health

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/moves"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/evidence"
	"odradek/internal/base/trouble"
)

// Checker collects the state of a cluster. It sends all requests concurrently, so that several unresponsive brokers
// cost only one timeout.
type Checker struct {
	Client   *clientlib.Client
	Patience time.Duration // how long to wait for each broker's response

	// Topics supplies cached topics. If it is nil, they are requested.
	Topics func(context.Context) ([]clientlib.Topic, error)
	// Hidden enables the search for topics that the user may not describe, which lists all replicas.
	Hidden bool
	// LagInterval is the shortest time for which the check measures whether an out-of-sync broker is catching up. The
	// check waits only if there is such a broker. If it is 0, the lag is not measured.
	LagInterval time.Duration
	// LagLimit is the time to which the measurement extends if a broker copies in rare steps or not at all. It needs
	// StallTime to tell these apart.
	LagLimit time.Duration
}

const (
	// quorumTimeout limits the wait for an active controller. An election takes less time.
	quorumTimeout = 5 * time.Second
	// maxDescribed limits the rebalancing groups and the open transactions that are described.
	maxDescribed = 50
)

// Check checks the health of a cluster. It returns an error if no broker responds.
func (l *Checker) Check(ctx context.Context) (*Report, error) {
	if err := proto.CheckDuration("Looker.Patience", int64(l.Patience)); err != nil {
		return nil, err
	}
	a := l.Client.Admin()
	cluster, err := a.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	s := &State{At: time.Now(), Cluster: cluster, Silent: map[int32]error{}}
	var requests sync.WaitGroup
	requests.Go(func() { l.topics(ctx, s) })
	requests.Go(func() { l.quorum(ctx, s) })
	requests.Go(func() { l.registered(ctx, s) })
	requests.Go(func() { l.groups(ctx, s) })
	requests.Go(func() { l.transactions(ctx, s) })
	requests.Go(func() { l.objectStore(ctx, s) })
	requests.Go(func() { l.mirrors(ctx, s) })
	stored := l.directories(ctx, s)
	requests.Wait()
	l.countHiddenTopics(ctx, s, stored)
	report := s.Assess()
	followers := s.followersOn(report.lagging)
	if len(followers) == 0 {
		return report, nil
	}
	s.Throttles = l.throttles(ctx, s, followers)
	if l.LagInterval > 0 {
		s.lag = l.measureLag(ctx, followers)
	}
	return s.Assess(), nil
}

func (l *Checker) topics(ctx context.Context, s *State) {
	if l.Topics != nil {
		s.Topics, s.TopicsErr = l.Topics(ctx)
	} else {
		s.Topics, s.TopicsErr = l.Client.Admin().TopicsMoving(ctx)
	}
	var underReplicated []string
	for i := range s.Topics {
		for j := range s.Topics[i].Partitions {
			if p := &s.Topics[i].Partitions[j]; p.Leader >= 0 && !p.Healthy() {
				underReplicated = append(underReplicated, s.Topics[i].Name)
				break
			}
		}
	}
	s.MinInSync = l.minInSync(ctx, underReplicated)
}

// minInSync returns min.insync.replicas of the topics. It omits those that could not be described.
func (l *Checker) minInSync(ctx context.Context, topics []string) map[string]int {
	const key = "min.insync.replicas"
	if len(topics) == 0 {
		return nil
	}
	req := kmsg.NewPtrDescribeConfigsRequest()
	for _, name := range topics {
		r := kmsg.NewDescribeConfigsRequestResource()
		r.ResourceType, r.ResourceName, r.ConfigNames = kmsg.ConfigResourceTypeTopic, name, []string{key}
		req.Resources = append(req.Resources, r)
	}
	response, err := l.Client.Do(ctx, clientlib.Operation{Request: req, Target: proto.Any()})
	if err != nil {
		return nil
	}
	out := map[string]int{}
	for _, r := range response.(*kmsg.DescribeConfigsResponse).Resources {
		for _, c := range r.Configs {
			if c.Name == key && c.Value != nil {
				if n, err := strconv.Atoi(*c.Value); err == nil {
					out[r.ResourceName] = n
				}
			}
		}
	}
	return out
}

func (l *Checker) quorum(ctx context.Context, s *State) {
	ctx, cancel := l.Client.Admin().WithTimeout(ctx, quorumTimeout)
	defer cancel()
	q, err := l.Client.Admin().Quorum(ctx)
	switch {
	case errors.Is(err, proto.ErrUnsupported): // Kafka before 3.3, or with ZooKeeper
		s.Leaderless = s.Cluster.Controller < 0
	case denied(err):
		s.QuorumDenied = err
	case err != nil || q.Leader < 0:
		s.Leaderless = true
	default:
		s.Quorum = &q
	}
}

// registered returns the brokers that the controller knows. Older clusters list only live brokers.
func (l *Checker) registered(ctx context.Context, s *State) {
	var err error
	if s.Brokers, err = l.Client.Admin().Registered(ctx); err != nil {
		s.Brokers = nil
		for _, b := range s.Cluster.Brokers {
			s.Brokers = append(s.Brokers, clientlib.Registered{Broker: b})
		}
	}
}

// directories describes the log directories of each broker. If Hidden is set, it returns the topics that have replicas
// there.
func (l *Checker) directories(ctx context.Context, s *State) map[string]bool {
	dirs, errs := make([][]clientlib.LogDir, len(s.Cluster.Brokers)), make([]error, len(s.Cluster.Brokers))
	truncated := make([]evidence.Truncations, len(s.Cluster.Brokers))
	s.configFailures = make([]*Trouble, len(s.Cluster.Brokers))
	s.pausedDeletions = make([]*Trouble, len(s.Cluster.Brokers))
	s.reported = make([][]Trouble, len(s.Cluster.Brokers))
	s.configs = map[int32]brokerConfigs{}
	var requests sync.WaitGroup
	var throttled atomic.Bool
	var merging sync.Mutex
	for i := range s.Cluster.Brokers {
		requests.Go(func() {
			ctx, cancel := l.Client.Admin().WithTimeout(ctx, l.Patience)
			defer cancel()
			var resp *kmsg.DescribeLogDirsResponse
			if dirs[i], resp, errs[i] = l.dirsOf(ctx, s.Cluster.Brokers[i].ID); errs[i] == nil {
				truncated[i] = evidence.TruncationsIn(resp)
				s.configFailures[i] = trouble.ConfigFailureIn(resp, s.Cluster.Brokers[i].ID)
				s.pausedDeletions[i] = trouble.DeletionsPausedIn(resp, s.Cluster.Brokers[i].ID)
				s.reported[i] = trouble.ReportedIn(resp, s.Cluster.Brokers[i].ID)
				configs := l.configsOf(ctx, s.Cluster.Brokers[i].ID)
				merging.Lock()
				s.configs[s.Cluster.Brokers[i].ID] = configs
				s.groupDeny.Merge(resp)
				merging.Unlock()
			}
			if errs[i] == nil && (&moves.Mover{Admin: l.Client.Admin()}).HasThrottle(ctx, s.Cluster.Brokers[i].ID) {
				throttled.Store(true)
			}
		})
	}
	requests.Wait()
	s.Throttled = throttled.Load()
	stored := map[string]bool{}
	s.truncated = map[int32]evidence.Truncations{}
	for i := range dirs {
		s.truncated[s.Cluster.Brokers[i].ID] = truncated[i]
		if errs[i] != nil {
			s.Silent[s.Cluster.Brokers[i].ID] = errs[i]
		}
		for j := range dirs[i] {
			for _, r := range dirs[i][j].Replicas {
				stored[r.Topic] = true
			}
			dirs[i][j].Replicas = nil
		}
		s.Dirs = append(s.Dirs, dirs[i]...)
	}
	return stored
}

// dirsOf describes a broker's log directories. It omits the replicas unless they are needed, because there may be
// thousands.
func (l *Checker) dirsOf(ctx context.Context, broker int32) ([]clientlib.LogDir, *kmsg.DescribeLogDirsResponse, error) {
	req := kmsg.NewPtrDescribeLogDirsRequest()
	if !l.Hidden {
		req.Topics = []kmsg.DescribeLogDirsRequestTopic{} // nil would request all topics
	}
	response, err := l.Client.Do(ctx, clientlib.Operation{Request: req, Target: proto.Broker(broker)})
	if err != nil {
		return nil, nil, err
	}
	resp := response.(*kmsg.DescribeLogDirsResponse)
	if code := errcode.Code(resp.ErrorCode); code != errcode.None {
		return nil, nil, &proto.Error{Op: "DescribeLogDirs", Partition: -1, Code: code}
	}
	var out []clientlib.LogDir
	for _, d := range resp.Dirs {
		dir := clientlib.LogDir{Broker: broker, Path: d.Dir, TotalBytes: d.TotalBytes, FreeBytes: d.UsableBytes,
			Cordoned: d.IsCordoned}
		if code := errcode.Code(d.ErrorCode); code != errcode.None {
			dir.Err = &proto.Error{Op: "DescribeLogDirs", Partition: -1, Code: code}
		}
		for _, topic := range d.Topics {
			dir.Replicas = append(dir.Replicas, clientlib.Replica{Topic: topic.Topic}) // only its name is needed
		}
		out = append(out, dir)
	}
	return out, resp, nil
}

// countHiddenTopics counts the topics that brokers store but that this user may not describe. If there are any, the
// check is incomplete.
func (l *Checker) countHiddenTopics(ctx context.Context, s *State, stored map[string]bool) {
	for i := range s.Topics {
		delete(stored, s.Topics[i].Name)
	}
	if len(stored) == 0 {
		return
	}
	names := make([]string, 0, len(stored))
	for name := range stored { // any order: only counts
		names = append(names, name)
	}
	// Ignore other errors: those topics were created or deleted in the meantime.
	_, err := l.Client.Admin().Topics(ctx, names...)
	s.Unseen = countDenied(err)
}

// countDenied counts the topic authorization errors within joined errors.
func countDenied(err error) (n int) {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, err := range joined.Unwrap() {
			n += countDenied(err)
		}
		return n
	}
	if clientlib.Code(err) == errcode.TopicAuthorizationFailed {
		return 1
	}
	return 0
}

// groups collects the causes of rebalances. It finds none if the user may not describe groups.
func (l *Checker) groups(ctx context.Context, s *State) {
	outer := ctx
	ctx, cancel := l.Client.Admin().WithTimeout(ctx, l.Patience)
	defer cancel()
	listed, _ := l.Client.Admin().Groups(ctx)
	var ids []string
	for i := range listed {
		switch listed[i].State {
		case "PreparingRebalance", "CompletingRebalance":
			if len(ids) < maxDescribed {
				ids = append(ids, listed[i].ID)
			}
		}
	}
	if len(ids) > 0 {
		s.Groups, _ = l.Client.Admin().DescribeGroups(ctx, ids...)
	}
	l.shareGroups(outer, s, listed)
}

// transactions collects the open transactions that the user may describe.
func (l *Checker) transactions(ctx context.Context, s *State) {
	ctx, cancel := l.Client.Admin().WithTimeout(ctx, l.Patience)
	defer cancel()
	listed, _ := l.Client.Admin().Transactions(ctx)
	var ids []string
	for i := range listed {
		if listed[i].Open() && len(ids) < maxDescribed {
			ids = append(ids, listed[i].ID)
		}
	}
	if len(ids) > 0 {
		s.Transactions, _ = l.Client.Admin().DescribeTransactions(ctx, ids...)
	}
}
