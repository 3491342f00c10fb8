package health

import (
	"errors"
	"strings"
	"testing"

	"odradek/clientlib"
)

// TestAwaited checks that only the problems that block the given partitions are reported.
func TestAwaited(t *testing.T) {
	orders := clientlib.TopicPartition{Topic: "orders"}
	for _, c := range []struct {
		name   string
		change func(*State)
		want   string
	}{
		{"nothing", func(*State) {}, ""},
		{"a full disk of a follower", func(s *State) { s.Dirs[2].FreeBytes = 7 << 20 },
			"writes to orders-0, events-0 are waiting for the replica on broker 3: broker 3 rejects writes: /data is " +
				"full, 7.0 MiB of 1.0 TiB are free (99 % used)"},
		{"a broker that left the ISR", func(s *State) { fenceBroker(s, 2) }, ""},
		{"too few in sync", func(s *State) { fenceBroker(s, 2); s.MinInSync["orders"] = 3 },
			"writes to orders-0 are waiting for the replica on broker 2: broker 2 at h2 is offline (fenced)"},
		{"an unregistered broker", func(s *State) { s.Brokers = s.Brokers[:2] },
			"writes to orders-0, events-0 are waiting for the replica on broker 3: broker 3 is offline"},
		{"a disk that is filling up", func(s *State) { s.Dirs[1].FreeBytes = 100 << 30 }, ""},
	} {
		s := healthyCluster()
		c.change(s)
		if got := strings.Join(s.Assess().Awaited(orders, clientlib.TopicPartition{Topic: "events"}), "\n"); got != c.want {
			t.Errorf("%s: %s\nwant %s", c.name, got, c.want)
		}
	}
}

// TestUnread checks that only problems of leaders are reported for reads.
func TestUnread(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*State)
		want   string
	}{
		{"a full disk", func(s *State) { s.Dirs[2].FreeBytes = 7 << 20 }, ""},
		{"the only replica is offline", func(s *State) { fenceBroker(s, 3) },
			"no leader for events-0, so reads and writes fail: the records are on offline broker 3"},
		{"a leader that hangs", func(s *State) { s.Silent[1] = errors.New("no answer in time") },
			"orders-0 cannot be read: broker 1 at h1 is not responding"},
	} {
		s := healthyCluster()
		c.change(s)
		got := strings.Join(s.Assess().Unread(clientlib.TopicPartition{Topic: "orders"}, clientlib.TopicPartition{Topic: "events"}), "\n")
		if got != c.want {
			t.Errorf("%s: %s\nwant %s", c.name, got, c.want)
		}
	}
}
