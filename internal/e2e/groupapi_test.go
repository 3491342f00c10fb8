package e2e

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

// testGroupCommits checks synchronous and asynchronous manual commits, and that the next member resumes from them. It
// also checks that errors describe what a call was waiting for.
func testGroupCommits(t *testing.T, address string) {
	ctx := deadline(t, time.Minute)
	topic := createFilledTopic(t, address, "commits", 1, 10)
	tp := clientlib.TopicPartition{Topic: topic}
	cfg := clientlib.GroupConfig{ID: "of-" + topic, Topics: []string{topic}, AutoCommit: -1,
		Fetch: clientlib.ConsumerConfig{Reset: proto.ResetEarliest}}
	g, err := newClientlibClient(t, address).Group(cfg)
	if err != nil {
		t.Fatal(err)
	}
	if err := g.Commit(ctx, clientlib.CommitOffset{TopicPartition: tp, Offset: 1}); !errors.Is(err,
		proto.ErrLostPartitions) {
		t.Errorf("a commit before the first poll: %v", err)
	}
	records, err := g.Poll(ctx)
	if err != nil || len(records) != 10 {
		t.Fatal(len(records), err)
	}
	results := make(chan string, 3)
	for i := range 3 {
		offset := clientlib.After(&records[i])
		offset.Metadata = fmt.Sprint("note ", i)
		g.CommitAsync(func(list []clientlib.CommitOffset, err error) { results <- fmt.Sprint(list[0].Metadata, err) },
			offset)
	}
	for i := range 3 {
		if got := <-results; got != fmt.Sprint("note ", i, "<nil>") {
			t.Errorf("the callback of commit %d got %s", i, got)
		}
	}
	if list, err := g.Committed(ctx); err != nil || len(list) != 1 || list[0].Offset != 3 ||
		list[0].Metadata != "note 2" {
		t.Errorf("committed offsets: %+v, %v", list, err)
	}
	short, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
	defer cancel()
	var protoErr *proto.Error
	if _, err := g.Poll(short); !errors.Is(err, context.DeadlineExceeded) || !errors.As(err, &protoErr) ||
		protoErr.Topic != topic || !strings.Contains(err.Error(), "offset 10") {
		t.Errorf("a poll at the end of the log returned %v", err)
	}
	if err := g.Close(ctx); err != nil {
		t.Error(err)
	}
	if _, err := g.Poll(ctx); !errors.Is(err, proto.ErrClosed) {
		t.Errorf("a poll after Close: %v", err)
	}
	if err := g.Commit(context.Background(), clientlib.After(&records[0])); !errors.Is(err, proto.ErrClosed) {
		t.Errorf("a commit after Close: %v", err)
	}
	next, err := newClientlibClient(t, address).Group(cfg)
	if err != nil {
		t.Fatal(err)
	}
	if records, err = next.Poll(ctx); err != nil || records[0].Offset != 3 {
		t.Errorf("the next member started with %v, %v", records, err)
	}
	if err := errors.Join(next.Commit(ctx), next.Close(ctx)); err != nil {
		t.Error(err)
	}
	if list, err := newClientlibClient(t, address).Admin().GroupOffsets(ctx, cfg.ID); err != nil ||
		list[0].Offset != 10 {
		t.Errorf("committed offsets: %v, %v", list, err)
	}
}

// testStaticMembership checks that a static member that restarts within its session gets the same partitions without a
// rebalance, and that a member whose instance ID is taken gets an error.
func testStaticMembership(t *testing.T, address string) {
	topic := createFilledTopic(t, address, "static", 2, 20)
	cfg := clientlib.GroupConfig{ID: "of-" + topic, Topics: []string{topic},
		Assignors: []proto.Assignor{proto.AssignRange}}
	ids := []string{"one", "two"}
	var members []*clientlibMember
	for _, id := range ids {
		cfg.InstanceID = id
		members = append(members, joinGroup(t, address, cfg))
	}
	until(t, "both have one", func() bool {
		return len(members[0].g.Assignment()) == 1 &&
			len(members[1].g.Assignment()) == 1
	})
	before := len(members[0].eventsSoFar())
	oldAssignment := members[1].g.Assignment()
	members[1].leave()
	restarted := joinGroup(t, address, cfg)
	until(t, "it is back", func() bool { return slices.Equal(restarted.g.Assignment(), oldAssignment) })
	if seen := members[0].eventsSoFar(); len(seen) != before {
		t.Errorf("the other member saw a rebalance: %v", seen)
	}
	restarted.cancel()
	<-restarted.stopped
	duplicate := joinGroup(t, address, cfg)
	until(t, "its place is taken", func() bool { return slices.Equal(duplicate.g.Assignment(), oldAssignment) })
	err, ctx := error(nil), deadline(t, time.Minute)
	for err == nil { // prefetched records may still be returned
		_, err = restarted.g.Poll(ctx)
	}
	if !strings.Contains(err.Error(), "another member is using the instance ID two") {
		t.Errorf("the fenced member got %v", err)
	}
	duplicate.leave()
	members[0].leave()
}

// testPatternSubscription checks that a pattern subscription picks up a new matching topic.
func testPatternSubscription(t *testing.T, address string) {
	first := createFilledTopic(t, address, "pattern", 1, 3)
	c, err := clientlib.New(clientlib.Config{Bootstrap: address,
		Connection: clientlib.ConnectionConfig{MetadataMaxAge: 200 * time.Millisecond}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	m := joinGroupWithClient(t, c, clientlib.GroupConfig{ID: "of-" + first, Pattern: first + ".*"})
	until(t, "it has the first topic", func() bool { return len(m.values()) == 3 })
	createFilledTopic(t, address, "x"+first, 1, 1) // does not match
	createFilledTopic(t, address, first+"-more", 2, 4)
	until(t, "it has the second topic", func() bool { return len(m.values()) == 7 && len(m.g.Assignment()) == 3 })
	m.leave()
}

// testGroupAdmin lists, describes, resets and deletes groups, and checks that rejected requests return a hint.
func testGroupAdmin(t *testing.T, address string) {
	ctx := deadline(t, time.Minute)
	topic := createFilledTopic(t, address, "admin", 2, 10)
	id := "of-" + topic
	m := joinGroup(t, address, clientlib.GroupConfig{ID: id, Topics: []string{topic}})
	until(t, "all is read", func() bool { return len(m.values()) == 10 })
	a := newClientlibClient(t, address).Admin()
	if list, err := a.Groups(ctx); err != nil || !slices.ContainsFunc(list, func(g clientlib.ListedGroup) bool {
		return g == clientlib.ListedGroup{ID: id, State: "Stable", Type: "classic", ProtocolType: "consumer",
			Coordinator: 1}
	}) {
		t.Errorf("listed groups: %+v, %v", list, err)
	}
	list, err := a.DescribeGroups(ctx, id, "none")
	if clientlib.Code(err) != 69 || len(list) != 1 || len(list[0].Members) != 1 ||
		len(list[0].Members[0].Assignment) != 2 || list[0].Assignor != "range" {
		t.Errorf("described groups: %+v, %v", list, err)
	}
	to := clientlib.CommitOffset{TopicPartition: clientlib.TopicPartition{Topic: topic, Partition: 1}, Offset: 2,
		LeaderEpoch: -1, Metadata: "m"}
	for what, err := range map[string]error{"AlterGroupOffsets": a.AlterGroupOffsets(ctx, id, to),
		"DeleteGroupOffsets": a.DeleteGroupOffsets(ctx, id, to.TopicPartition)} {
		if err == nil || !strings.Contains(err.Error(), "stop them first") {
			t.Errorf("%s with members: %v", what, err)
		}
	}
	m.leave()
	if err := a.AlterGroupOffsets(ctx, id, to); err != nil {
		t.Error(err)
	}
	if offsets, err := a.GroupOffsets(ctx, id, to.TopicPartition); err != nil ||
		!slices.Equal(offsets, []clientlib.CommitOffset{to}) {
		t.Errorf("set %+v, but read back %+v, %v", to, offsets, err)
	}
	if err := a.DeleteGroupOffsets(ctx, id, to.TopicPartition); err != nil {
		t.Error(err)
	}
	if offsets, err := a.GroupOffsets(ctx, id); err != nil || len(offsets) != 1 || offsets[0].Partition != 0 {
		t.Errorf("remaining offsets: %+v, %v", offsets, err)
	}
	if deleted, err := a.DeleteGroups(ctx, id, "none"); !slices.Equal(deleted, []string{id}) ||
		clientlib.Code(err) != 69 {
		t.Errorf("deleted groups: %v, %v", deleted, err)
	}
}
