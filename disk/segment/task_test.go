package segment

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/vfs/memory"
)

func enlistedDir(t *testing.T) *Dir {
	d := OpenDir(memory.New().Mount(), 0)
	_, err := d.Enlist()
	check(t, err)
	return d
}

// runTasks runs all tasks, one at a time, and returns the logs of the completed operations.
func (d *Dir) runTasks() (order []stream.ID) {
	for task := d.BeginTask(); task != nil; task = d.BeginTask() {
		task.Run()
		done, _ := d.EndTask(task, nil)
		d.Resume(task, nil)
		if len(done) > 0 {
			order = append(order, task.Stream())
		}
	}
	return order
}

// A log for which a client waits overtakes background work, and the many urgent logs of another topic.
func TestTopicsTakeTurns(t *testing.T) {
	d := enlistedDir(t)
	for _, topic := range []string{"background", "urgent", "last"} {
		for i := range int32(50) {
			id := stream.ID{Topic: sid(topic).Topic, Partition: i}
			d.Submit([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: topic}}, nil)
			if topic != "background" {
				d.Submit([]contract.DiskOp{{Kind: contract.DiskSync, Stream: id}}, nil)
			}
		}
	}
	order := d.runTasks()
	if at := slices.Index(order, sid("last")); at != 2 || len(order) != 150 || d.Busy() {
		t.Errorf("the last topic got task %d of %d; busy: %t", at, len(order), d.Busy())
	}
}

func TestLongTasksLeaveSpaceForAnotherTopic(t *testing.T) {
	d := enlistedDir(t)
	for i := range int32(200) {
		id := stream.ID{Topic: sid("slow").Topic, Partition: i}
		d.Submit([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: "slow"}}, nil)
	}
	for d.BeginTask() != nil { // These tasks never end.
	}
	other := sid("other")
	d.Submit([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: other, Topic: "other"},
		{Kind: contract.DiskSync, Stream: other}}, nil)
	if order := d.runTasks(); !slices.Equal(order, []stream.ID{other}) || d.tasks.running != sharedTasks {
		t.Errorf("completed %v beside %d tasks", order, d.tasks.running)
	}
}

func TestStreamsFileDoesNotGrowWithChurn(t *testing.T) {
	d := enlistedDir(t)
	check(t, d.listNew(&logFiles{id: sid("kept"), topic: "kept"}))
	check(t, d.setStreamsVersion(formats.GuardedVersion))
	var topic string
	for round := range 50 {
		var lines []byte
		for i := 0; len(lines) < listGrowth/10; i++ {
			topic = fmt.Sprint(strings.Repeat("t", 200), round, "_", i)
			lines = formats.AppendStreamLine(lines, "+", sid("t"), topic)
			lines = formats.AppendStreamLine(lines, "-", sid("t"), topic)
		}
		d.list.queued = lines
		check(t, d.flushList())
	}
	text, err := d.ReadSlot(formats.StreamsFile)
	check(t, err)
	check(t, d.readList())
	_, removed := d.list.removed[topic+"-0"]
	if len(text) > 3*listGrowth || !journal.HasGuardedVersion(text) || len(d.list.streams) != 1 || !removed {
		t.Errorf("%d bytes with the header %.30q list %v; last removal kept: %t", len(text), text, d.list.streams,
			removed)
	}
}
