//go:build !portable

package guard

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/bench/kafka"
	"odradek/bench/target"
	"odradek/core/contract"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster/slowdisk"
)

// syncfs also writes the data of other programs, so a node that serves producers must not call it (design record 91).
func TestNoSyncfsWhileServing(t *testing.T) {
	const partitions = 100
	binary := build(t)
	onBothPaths(t, limits{}, func(t *testing.T, procs int, _ cost) {
		disk, err := slowdisk.New(0)
		if err != nil {
			t.Skip(err)
		}
		defer disk.Close()
		n := target.NewNode(binary, t.TempDir(), []string{"log.flush.offset.checkpoint.interval.ms=1000"})
		n.SetProcs(procs)
		defer n.Close()
		must(t, disk.Start(func() error {
			_, err := n.Bootstrap(t.Context())
			return err
		}))
		conn, err := kafka.DialAny([]string{n.Address()})
		must(t, err)
		defer conn.Close()

		atStartup := disk.FileSystemSyncs.Load()
		c := &client{t, procs, n, conn}
		c.producer(partitions, 1)()
		exchange(t, conn, kafka.Spread(topicName, partitions, -1, batchOf(t, 200)), partitions) // bypasses the journal
		need.Eventually(t, "a checkpoint of all partitions", func() bool {
			points, _ := os.ReadFile(filepath.Join(n.Data(), contract.RecoveryPointCheckpoint))
			return strings.Count(string(points), " 201\n") >= partitions
		})
		if got := disk.FileSystemSyncs.Load() - atStartup; got > 0 {
			t.Errorf("%d calls of syncfs for a new topic, two requests and their checkpoint, want none", got)
		}
	})
}
