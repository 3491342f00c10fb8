package production

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
)

const (
	probeTopic     = "unrelated"
	backlogTopic   = "backlog"
	largeTopic     = "large-records"
	compactedTopic = "compacted"
)

// site is a cluster with its applications. Background tasks use only the atomic fields, the ledger and the fields that
// never change.
type site struct {
	*Plan
	*cluster
	admin *clientlib.Admin

	ctx   context.Context
	fail  context.CancelCauseFunc
	tasks sync.WaitGroup

	ledger  ledger
	serial  atomic.Uint64
	dropped atomic.Int64
	waits   chan time.Duration // yields the writer's longest wait since the last receive, after its current write

	stopConnections func()
	groupClients    []*clientlib.Client
	large           []*member
	joins           int
	expired         int // the number of leading topics whose records retention has deleted
}

// withSite starts a cluster, calls use, and stops everything.
func withSite(ctx context.Context, p *Plan, use func(context.Context, *site) error) error {
	c, err := newCluster(ctx, p)
	defer c.close()
	if err != nil {
		return err
	}
	s := &site{Plan: p, cluster: c, ledger: ledger{topics: map[string]map[position]uint64{}},
		waits: make(chan time.Duration), stopConnections: func() {}}
	for range (p.Groups+p.Members)/membersPerClient + 1 {
		client, err := clientlib.New(s.clientConfig("member"))
		if err != nil {
			return err
		}
		defer client.Close()
		s.groupClients = append(s.groupClients, client)
	}
	s.ctx, s.fail = context.WithCancelCause(ctx)
	defer s.tasks.Wait()
	defer s.fail(nil)
	return s.withClient("admin", func(client *clientlib.Client) error {
		s.admin = client.Admin()
		if err := use(s.ctx, s); err != nil {
			s.fail(err)
		}
		if err := s.exited(); err != nil {
			return err
		}
		return context.Cause(s.ctx)
	})
}

// background runs a task until you call stop or the run ends. An error of the task ends the run.
func (s *site) background(task func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(s.ctx)
	ended := make(chan struct{})
	s.tasks.Go(func() {
		defer close(ended)
		if err := task(ctx); err != nil && ctx.Err() == nil {
			s.fail(err)
		}
	})
	return func() {
		cancel()
		<-ended
	}
}

func topicName(i int) string { return fmt.Sprint("topic-", i) }

func topicNames(from, to int) (names []string) {
	for i := from; i < to; i++ {
		names = append(names, topicName(i))
	}
	return names
}

// create creates topics whose leaders rotate over the initial brokers. Each config has the form key=value.
func (s *site) create(ctx context.Context, names []string, partitions, replicas int, configs ...string) error {
	for i, name := range names {
		t := clientlib.NewTopic{Name: name, Assignment: make([][]int32, partitions)}
		for p := range t.Assignment {
			for r := range replicas {
				t.Assignment[p] = append(t.Assignment[p], int32((i+p+r)%voters+1))
			}
		}
		for _, config := range append(configs, fmt.Sprint("min.insync.replicas=", min(replicas, 2))) {
			key, value, _ := strings.Cut(config, "=")
			t.Configs = append(t.Configs, clientlib.ConfigValue{Name: key, Value: value})
		}
		if _, err := s.admin.CreateTopics(ctx, false, t); err != nil {
			return err
		}
	}
	return nil
}

// createACLs gives principals access to topics. One of them is the user of the connections with SCRAM.
func (s *site) createACLs(ctx context.Context, count int, operation kmsg.ACLOperation) error {
	acls := make([]clientlib.ACL, count)
	for i := range acls {
		acls[i] = clientlib.ACL{Principal: "User:" + user, Host: "*", Operation: operation,
			Permission: kmsg.ACLPermissionTypeAllow, Type: kmsg.ACLResourceTypeTopic,
			Pattern: kmsg.ACLResourcePatternTypeLiteral, Name: topicName(i % s.Topics)}
		if i >= s.Topics {
			acls[i].Principal += fmt.Sprint("-", i/s.Topics)
		}
		if i%4 == 0 {
			acls[i].Pattern = kmsg.ACLResourcePatternTypePrefixed
		}
	}
	for chunk := range slices.Chunk(acls, 500) {
		if err := s.admin.CreateACLs(ctx, chunk...); err != nil {
			return err
		}
	}
	return nil
}

// inOrder calls the steps until one fails.
func inOrder(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// populate creates the topics, ACLs, groups and connections. Each partition gets ten producers.
func (s *site) populate(ctx context.Context) error {
	topics := topicNames(0, s.Topics)
	return inOrder(
		func() error { return s.admin.SetPassword(ctx, user, password, mechanism) },
		func() error { return s.createACLs(ctx, s.ACLs, kmsg.ACLOperationRead) },
		func() error { return s.create(ctx, topics, s.Partitions, voters) },
		func() (err error) {
			for i := 0; i < 10 && err == nil; i++ {
				err = s.fill(ctx, topics, s.Partitions, 1, 200)
			}
			return err
		},
		func() error { return s.formGroups(ctx) },
		func() error { return s.reconnect(ctx) },
		func() error {
			s.background(s.trickle)
			return s.awaitReplicas(ctx)
		})
}

// formGroups starts the members one after another, so that their heartbeats are spread out. The large group does not
// subscribe to the last topic yet.
func (s *site) formGroups(ctx context.Context) error {
	var small []*member
	for i := 0; i < s.Groups && sleep(ctx, 2*time.Millisecond); i++ {
		small = append(small, s.join(fmt.Sprint("group-", i), []string{topicName(i % s.Topics)}))
	}
	for i := 0; i < s.Members && sleep(ctx, 5*time.Millisecond); i++ {
		s.large = append(s.large, s.join(largeGroup, topicNames(0, s.Topics-1)))
	}
	return awaitAssignment(ctx, append(small, s.large...), (s.Groups+s.Topics-1)*s.Partitions)
}

// awaitReplicas waits until all replicas are in sync, and the preferred ones lead.
func (s *site) awaitReplicas(ctx context.Context) error {
	return await(ctx, "all replicas are in sync", func() (bool, error) {
		topics, err := s.admin.Topics(ctx)
		var misplaced []clientlib.TopicPartition
		for _, t := range topics {
			for _, p := range t.Partitions {
				if !p.Healthy() {
					return false, fmt.Errorf("%s-%d has the ISR %v", t.Name, p.Partition, p.ISR)
				}
				if p.Leader != p.Replicas[0] {
					misplaced = append(misplaced, clientlib.TopicPartition{Topic: t.Name, Partition: p.Partition})
				}
			}
		}
		if len(misplaced) > 0 {
			return false, s.admin.ElectPreferred(ctx, misplaced...)
		}
		return true, err
	})
}
