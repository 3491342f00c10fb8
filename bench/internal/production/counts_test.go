package production

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster/slowdisk"
)

// TestCountsOfEvents is the short form of the benchmark. The cluster has no other load and long timeouts, so that its
// syncs and bytes hardly depend on the speed of the machine.
func TestCountsOfEvents(t *testing.T) {
	need.Slow(t)
	disk, err := slowdisk.New(0)
	if err != nil {
		t.Skip(err)
	}
	disk.Close()
	p := &Plan{Sizes: Small, Dir: t.TempDir(), Binary: os.Getenv("ODRADEK"), Cores: 2, Progress: io.Discard,
		Latency:  1500 * time.Microsecond,
		Settings: []string{"broker.session.timeout.ms=9000", "controller.quorum.fetch.timeout.ms=6000"}}
	if p.Binary == "" {
		t.Skip("set ODRADEK to the path of the program")
	}
	topics, replicas := topicNames(0, p.Topics), int64(voters*p.Topics*p.Partitions)
	err = withSite(t.Context(), p, func(ctx context.Context, s *site) error {
		count := func(name string, maxSyncs, maxRead int64, run func() error) func() error {
			return func() error {
				before := s.counts()
				err := run()
				after := s.counts()
				syncs, read := after.Syncs-before.Syncs, after.ReadBytes-before.ReadBytes
				t.Logf("%s: %d syncs (limit %d), %d bytes read (limit %d)", name, syncs, maxSyncs, read, maxRead)
				if syncs > maxSyncs || read > maxRead || after.Memory > MemoryLimit/4 {
					t.Errorf("%s exceeds a limit, with %d MiB of memory", name, after.Memory>>20)
				}
				return err
			}
		}
		segment, backlog := int64(p.SegmentBytes), []string{backlogTopic}
		return inOrder(
			func() error { return s.create(ctx, backlog, voters, 1, "flush.messages=9223372036854775807") },
			func() error { return s.fill(ctx, backlog, voters, 2*p.SegmentBytes>>15, 1<<15) },
			count("first records", 13*replicas, segment, func() error {
				return inOrder(func() error { return s.create(ctx, topics, p.Partitions, voters) },
					func() error { return s.fill(ctx, topics, p.Partitions, 1, 200) },
					func() error { return s.awaitRecoveryPoints(ctx) })
			}),
			// The backlog has six segments, which the leaders read once to verify them and once to send them.
			count("backlog read", replicas, 14*segment, func() error { return s.readBacklog(ctx) }),
			count("retention", 6*replicas/5, segment, func() error { return s.expire(ctx) }),
			count("crash", 3*replicas, 2*segment, func() error { return s.crash(ctx, s.nodes[0]) }),
			func() error { return s.verify(ctx, topics[s.expired:], p.Partitions) })
	})
	if err != nil {
		t.Fatal(err)
	}
}

// awaitRecoveryPoints waits until each node has stored the end of its backlog and of all ordinary partitions.
func (s *site) awaitRecoveryPoints(ctx context.Context) error {
	atEnd := regexp.MustCompile(fmt.Sprintf(`(?m)^(topic-\d+ \d+ 1|backlog \d %d)$`,
		len(s.ledger.of(backlogTopic))/voters))
	return await(ctx, "all logs have a checkpoint", func() (bool, error) {
		for _, n := range s.nodes[:voters] {
			text, err := os.ReadFile(filepath.Join(n.Data, "recovery-point-offset-checkpoint"))
			if len(atEnd.FindAll(text, -1)) <= s.Topics*s.Partitions {
				return false, err
			}
		}
		return true, nil
	})
}
