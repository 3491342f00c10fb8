package e2e

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/clientlib"
)

// TestGroupMetrics checks the group metrics of a node that has so many groups that it counts them in several batches.
// The number of samples in /metrics must not grow with the number of groups.
func TestGroupMetrics(t *testing.T) {
	t.Parallel()
	n := start(t, "group.initial.rebalance.delay.ms=0")
	c := client(t, n)
	createTopic(t, c, "t", 2)
	m := joinGroup(t, n.address, clientlib.GroupConfig{ID: "members", Topics: []string{"t"}})
	until(t, "it has both partitions", func() bool { return len(m.g.Assignment()) == 2 })
	few := n.scrape("/metrics")
	const groups = 4_500
	admin := kadm.NewClient(c)
	work := make(chan int)
	var committing sync.WaitGroup
	for range 64 {
		committing.Go(func() {
			for i := range work {
				var at kadm.Offsets
				at.AddOffset("t", int32(i%2), 0, -1)
				if err := admin.CommitAllOffsets(t.Context(), fmt.Sprint("simple-", i), at); err != nil {
					t.Error(err)
				}
			}
		})
	}
	for i := range groups {
		work <- i
	}
	close(work)
	committing.Wait()
	if _, err := admin.DeleteGroups(t.Context(), "simple-0"); err != nil {
		t.Fatal(err)
	}
	small, detail := n.scrape("/metrics"), n.scrape("/metrics/detail")
	const manager, coordinator = "kafka_coordinator_group_groupmetadatamanager_num", "kafka_server_group_coordinator_metrics_"
	wantSamples(t, small, scraped{manager + "groups": groups, manager + "groupsstable": 1, manager + "groupsempty": groups - 1, manager + "groupspreparingrebalance": 0,
		manager + "groupscompletingrebalance": 0, manager + "groupsdead": 0, manager + "offsets": groups - 1, coordinator + `group_count{protocol="classic"}`: groups,
		coordinator + "group_completed_rebalance_count": 1, coordinator + "offset_commit_count": groups, coordinator + "offset_deletion_count": 1,
		coordinator + "offset_expiration_count": 0, coordinator + `num_partitions{state="active"}`: 50, coordinator + `num_partitions{state="loading"}`: 0,
		coordinator + `num_partitions{state="failed"}`: 0, "odradek_group_members": 1})
	if many, one := small.countGroupSamples(), few.countGroupSamples(); many != one || one < 10 {
		t.Errorf("/metrics has %d samples for %d groups, but %d for one", many, groups, one)
	}
	if a, b := detail.matching(`odradek_group_partition_state{partition!,state=active}`), detail.matching("odradek_group_partition_load_time{partition!}"); a != 50 || b != 50 {
		t.Errorf("/metrics/detail has the states of %d partitions, and the load times of %d", a, b)
	}
	m.leave()
	until(t, "the member has left", func() bool { return n.scrape("/metrics")["odradek_group_members"] == 0 })
	n.stop()
	n.run()
	until(t, "all groups are loaded", func() bool {
		return n.scrape("/metrics")[coordinator+`num_partitions{state="active"}`] == 50
	})
	wantSamples(t, n.scrape("/metrics"), scraped{manager + "groups": groups, coordinator + "offset_commit_count": 0})
}

// countGroupSamples counts the samples of group metrics.
func (s scraped) countGroupSamples() (n int) {
	for sample := range s { // any order: a count
		if strings.HasPrefix(sample, "kafka_coordinator_group_") || strings.HasPrefix(sample, "kafka_server_group_") || strings.HasPrefix(sample, "odradek_group_") {
			n++
		}
	}
	return n
}
