package moves

import (
	"strings"
	"testing"

	"odradek/clientlib"
	"odradek/internal/testkit/nodes"
)

// TestWildcardThrottle throttles more reassignments than a replica list can hold, and checks that the
// cleanup removes the wildcards that it set and no others.
func TestWildcardThrottle(t *testing.T) {
	ctx, admin := t.Context(), nodes.Client(t, nodes.Start(t, 1)).Admin()
	m := &Mover{Admin: admin}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	_, err := admin.CreateTopics(ctx, false, clientlib.NewTopic{Name: "wide", Partitions: wildcardPartitions},
		clientlib.NewTopic{Name: "other", Partitions: wildcardPartitions},
		clientlib.NewTopic{Name: "small", Configs: []clientlib.ConfigValue{{Name: leaderList, Value: wildcard}}})
	must(err)
	var copies []clientlib.Reassignment
	for i := range int32(10_000) {
		copies = append(copies, clientlib.Reassignment{TopicPartition: partition{Topic: "wide", Partition: i},
			Replicas: []int32{1, 2}, Adding: []int32{2}})
	}
	look := func() *Survey {
		s, err := m.Survey(ctx)
		must(err)
		return s
	}
	expect := func(step, want string) {
		t.Helper()
		v, err := admin.TopicValues(ctx, []string{"wide", "other", "small"}, leaderList, followerList)
		must(err)
		got := strings.Join([]string{v["wide"][leaderList], v["wide"][followerList], v["other"][leaderList],
			v["small"][leaderList]}, "|")
		if got != want {
			t.Errorf("%s: the lists are %.80q, want %q", step, got, want)
		}
	}
	set := func(topic, value string) {
		must(admin.AlterConfigs(ctx, clientlib.TopicResource(topic), false,
			clientlib.ConfigChange{Name: leaderList, Value: value}))
	}

	must(m.throttle(ctx, look(), &throttles{copies: copies}, 1<<20))
	must(m.throttle(ctx, look(), &throttles{copies: copies}, 2<<20))
	_, err = m.removeThrottles(ctx, look(), throttles{copies: copies[:1]})
	must(err)
	expect("during the reassignments", "*|*||*")
	_, err = m.RemoveThrottles(ctx)
	must(err)
	if expect("after the cleanup", "|||*"); look().Throttled() != 0 {
		t.Error("a rate remains after the cleanup")
	}

	set("wide", "0:1")
	if err := m.throttle(ctx, look(), &throttles{copies: copies}, 1<<20); err == nil {
		t.Error("the entries of another tool were replaced")
	}
	expect("with entries of another tool", "0:1|||*")

	set("wide", "")
	set("other", wildcard)
	must(m.throttle(ctx, look(), &throttles{copies: copies}, 1<<20))
	_, err = m.RemoveThrottles(ctx)
	must(err)
	expect("with a wildcard of another tool", "*|*|*|*")
}
