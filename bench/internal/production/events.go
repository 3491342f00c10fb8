package production

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
	"odradek/bench/measure"
	"odradek/clientlib"
)

type event struct {
	name     string
	failover bool // leaders change, so the writer has to wait
	run      func(*site, context.Context) error
}

var events = []event{
	{name: "checkpoints", run: (*site).checkpoints},
	{name: "reconnect-storm", run: (*site).reconnect},
	{name: "deployment", run: (*site).deploy},
	{name: "large-records", run: (*site).largeRecords},
	{name: "backlog-read", run: (*site).readBacklog},
	{name: "retention", run: (*site).expire},
	{name: "compaction", run: (*site).compact},
	{name: "topic-changes", run: func(s *site, ctx context.Context) error { return s.changeTopic(ctx, "temporary") }},
	{name: "acl-changes", run: (*site).changeACLs},
	{name: "rolling-restart", failover: true, run: (*site).roll},
	{name: "crash", failover: true, run: func(s *site, ctx context.Context) error { return s.crash(ctx, s.nodes[0]) }},
	{name: "new-broker", run: (*site).addBroker},
}

// Events returns the names of the events, in the order in which they run.
func Events() (names []string) {
	for _, e := range events {
		names = append(names, e.name)
	}
	return names
}

func (s *site) setUp(ctx context.Context) error {
	const size = 32 << 10
	backlog := []string{backlogTopic}
	return inOrder(
		func() error { return s.create(ctx, backlog, voters, 1, fmt.Sprint("segment.bytes=", s.SegmentBytes)) },
		func() error { return s.fill(ctx, backlog, voters, s.SegmentBytes/size*33/32, size) },
		func() error {
			return s.create(ctx, []string{largeTopic}, voters, voters,
				fmt.Sprint("max.message.bytes=", 2*s.RecordBytes))
		},
		func() error { return s.populate(ctx) })
}

// checkpoints lets an interval of the checkpoints pass, in which every partition gets records.
func (s *site) checkpoints(ctx context.Context) error {
	sleep(ctx, s.Checkpoints*11/10)
	return nil
}

// deploy replaces the members of the large group, a tenth at a time, with members that subscribe to one more topic.
func (s *site) deploy(ctx context.Context) error {
	for batch := range slices.Chunk(s.large, s.Members/10) {
		err := each(ctx, len(batch), func(ctx context.Context, i int) error { return batch[i].leave(ctx) })
		if err != nil {
			return err
		}
		for i := range batch {
			batch[i] = s.join(largeGroup, topicNames(0, s.Topics))
		}
		sleep(ctx, s.Checkpoints/50)
	}
	return awaitAssignment(ctx, s.large, s.Topics*s.Partitions)
}

// largeRecords lets 20 producers send a large record at once.
func (s *site) largeRecords(ctx context.Context) error {
	err := each(ctx, 20, func(ctx context.Context, i int) error {
		return s.write(ctx, func(w writer) error { return w.send(ctx, largeTopic, i%voters, s.RecordBytes) })
	})
	if err != nil {
		return err
	}
	return s.verify(ctx, []string{largeTopic}, voters)
}

// readBacklog reads the full segments and all ordinary partitions from the disk.
func (s *site) readBacklog(ctx context.Context) error {
	return inOrder(s.evict,
		func() error { return s.verify(ctx, topicNames(s.expired, s.Topics), s.Partitions) },
		func() error { return s.verify(ctx, []string{backlogTopic}, voters) })
}

// segments returns the segment files of the topics that match a pattern, on all nodes.
func (s *site) segments(topic string) (paths []string) {
	for _, n := range s.nodes {
		found, _ := filepath.Glob(filepath.Join(n.Data, topic+"-*", "*.log")) // the pattern is valid
		paths = append(paths, found...)
	}
	return paths
}

// evict removes the clean pages of all segments from the page cache.
func (s *site) evict() error { return measure.Evict(s.segments("*")) }

func (s *site) configure(ctx context.Context, topics []string, key, value string) error {
	changes := map[string][]clientlib.ConfigChange{}
	for _, topic := range topics {
		changes[topic] = []clientlib.ConfigChange{{Name: key, Op: clientlib.ConfigSet, Value: value}}
	}
	return s.admin.AlterTopics(ctx, changes)
}

// expire lets retention delete the records of a fifth of the partitions.
func (s *site) expire(ctx context.Context) error {
	s.expired = s.Topics / 5
	topics := topicNames(0, s.expired)
	var old []string
	for _, topic := range topics {
		old = append(old, s.segments(topic)...)
	}
	return inOrder(func() error { return s.configure(ctx, topics, "retention.ms", "1") },
		func() error { return awaitShrunk(ctx, old, 0) },
		func() error { return s.configure(ctx, topics, "retention.ms", "-1") })
}

// awaitShrunk waits until each file is deleted, or smaller than size.
func awaitShrunk(ctx context.Context, paths []string, size int64) error {
	if len(paths) == 0 {
		return errors.New("found no segments")
	}
	return await(ctx, "the old segments are gone", func() (bool, error) {
		for ; len(paths) > 0; paths = paths[1:] {
			if info, err := os.Stat(paths[0]); err == nil && info.Size() >= size {
				return false, fmt.Errorf("%s has %d bytes", paths[0], info.Size())
			}
		}
		return true, nil
	})
}

// compact writes each key several times, and waits until every replica has compacted its first segment.
func (s *site) compact(ctx context.Context) error {
	topics, segment := []string{compactedTopic}, s.SegmentBytes/32
	return inOrder(
		func() error { return s.create(ctx, topics, 1, voters, fmt.Sprint("segment.bytes=", segment)) },
		func() error { return s.fill(ctx, topics, 1, 100_000, segment/30_000) },
		func() error { return s.configure(ctx, topics, "cleanup.policy", "compact") },
		func() error {
			isLater := func(path string) bool { return filepath.Base(path) != fmt.Sprintf("%020d.log", 0) }
			return awaitShrunk(ctx, slices.DeleteFunc(s.segments(compactedTopic), isLater), int64(segment/2))
		})
}

// changeTopic creates a topic with an eighth as many partitions as the others have together. It then uses, changes and
// deletes the topic.
func (s *site) changeTopic(ctx context.Context, name string) error {
	topics, partitions := []string{name}, s.Topics*s.Partitions/8
	return inOrder(func() error { return s.create(ctx, topics, partitions/2, voters) },
		func() error { return s.admin.CreatePartitions(ctx, name, int32(partitions)) },
		func() error {
			// The writer can ask any node for the number of partitions.
			return await(ctx, "all replicas exist", func() (bool, error) {
				for _, n := range s.nodes[:voters] {
					found, err := filepath.Glob(filepath.Join(n.Data, name+"-*"))
					if len(found) != partitions {
						return false, err
					}
				}
				return true, nil
			})
		},
		func() error { return s.fill(ctx, topics, partitions, 1, 200) },
		func() error { return s.configure(ctx, topics, "retention.bytes", "1000000000") },
		func() error { return s.verify(ctx, topics, partitions) },
		func() error {
			old := s.segments(name)
			if _, err := s.admin.DeleteTopics(ctx, name); err != nil {
				return err
			}
			return awaitShrunk(ctx, old, 0)
		})
}

// changeACLs adds a tenth more ACLs, lists all, and deletes the new ones.
func (s *site) changeACLs(ctx context.Context) error {
	if err := s.createACLs(ctx, s.ACLs/10, kmsg.ACLOperationWrite); err != nil {
		return err
	}
	err := await(ctx, "the new ACLs are listed", func() (bool, error) {
		all, err := s.admin.ACLs(ctx, clientlib.ACLFilter{})
		return len(all) == s.ACLs+s.ACLs/10, err
	})
	if err == nil {
		_, err = s.admin.DeleteACLs(ctx, clientlib.ACLFilter{Operation: kmsg.ACLOperationWrite})
	}
	return err
}

func (s *site) roll(ctx context.Context) error {
	for _, n := range s.nodes[:voters] {
		if err := s.restart(ctx, n, func() error { return n.Stop(patience) }); err != nil {
			return err
		}
	}
	return nil
}

func (s *site) crash(ctx context.Context, n *node) error { return s.restart(ctx, n, n.Kill) }

// restart ends a node, starts it again once the others have taken over, and waits until it has its partitions back.
func (s *site) restart(ctx context.Context, n *node, end func() error) error {
	s.retire(n)
	return inOrder(end,
		func() error {
			return await(ctx, "the node is offline", func() (bool, error) {
				c, err := s.admin.Cluster(ctx)
				return len(c.Brokers) < voters, err
			})
		},
		func() error { return s.start(ctx, n) },
		func() error { return s.awaitReplicas(ctx) })
}

// addBroker starts a fourth broker, and moves a follower of a tenth of the partitions and one backlog to it.
func (s *site) addBroker(ctx context.Context) error {
	const id = voters + 1
	topics, err := s.admin.Topics(ctx, topicNames(s.Topics-s.Topics/10, s.Topics)...)
	if err != nil {
		return err
	}
	moves := []clientlib.Assignment{{TopicPartition: clientlib.TopicPartition{Topic: backlogTopic},
		Replicas: []int32{id}}}
	for _, t := range topics {
		for _, p := range t.Partitions {
			moves = append(moves, clientlib.Assignment{Replicas: []int32{p.Replicas[0], p.Replicas[1], id},
				TopicPartition: clientlib.TopicPartition{Topic: t.Name, Partition: p.Partition}})
		}
	}
	if err := inOrder(s.evict, func() error { return s.start(ctx, s.nodes[voters]) }); err != nil {
		return err
	}
	if _, err := s.admin.Reassign(ctx, true, moves...); err != nil {
		return err
	}
	return await(ctx, "the reassignment is complete", func() (bool, error) {
		left, err := s.admin.Reassignments(ctx)
		return len(left) == 0, err
	})
}
