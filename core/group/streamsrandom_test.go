package group

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/group/streamsgroup"
	"odradek/core/image"
	"odradek/core/record"
)

// TestRandomStreamsRequests has members repeat and skip epochs, share instance IDs and restart in other processes,
// while topics change and the log rejects writes. No task may be held twice, and the state must equal that of the log.
func TestRandomStreamsRequests(t *testing.T) {
	responses := map[errcode.Code]int{}
	for seed := range uint64(60) {
		rng, b := rand.New(rand.NewPCG(seed, 2)), newStreamsBroker(t)
		var threads []*streamThread
		for i := range 5 {
			threads = append(threads, b.thread(fmt.Sprint("m", i), fmt.Sprint(i/2)))
		}
		for step := range 200 {
			if m := threads[rng.IntN(len(threads))]; rng.IntN(6) > 0 {
				responses[randomStreamsHeartbeat(rng, m)]++
			} else {
				injectStreamsFault(rng, b, step)
			}
			state := b.shard.AppendStored(nil)
			if why := heldTwice(b.shard.groups["app"]); why != "" {
				t.Fatalf("seed %d, step %d: %s\n%s", seed, step, why, state)
			}
			if step%20 == 0 && !bytes.Equal(state, b.load().AppendStored(nil)) {
				t.Fatalf("seed %d, step %d: the state is\n%s\nbut the log has\n%s", seed, step, state,
					b.load().AppendStored(nil))
			}
		}
	}
	for _, code := range []errcode.Code{errcode.None, fencedMemberEpoch, unknownMemberID, unreleasedInstanceID,
		fencedInstanceID, errcode.CoordinatorNotAvailable} {
		if responses[code] == 0 {
			t.Errorf("no heartbeat got %v: %v", code, responses)
		}
	}
}

func randomStreamsHeartbeat(rng *rand.Rand, m *streamThread) errcode.Code {
	before := *m
	r := m.sendHeartbeat(func(q *streamsRequest) {
		switch rng.IntN(25) {
		case 0:
			q.MemberEpoch = rng.Int32N(3) - 2
		case 1:
			q.MemberEpoch += rng.Int32N(3) - 1
		case 2:
			q.InstanceID = new(fmt.Sprint(rng.IntN(2)))
		case 3, 4, 5:
			q.ActiveTasks, q.StandbyTasks, q.WarmupTasks = nil, nil, nil
		}
	})
	switch {
	case rng.IntN(10) == 0: // the response is lost
		*m = before
	case r.ErrorCode != 0 || m.epoch < 0 || rng.IntN(20) == 0:
		m.epoch, m.runs, m.process, m.instance = 0, streamsgroup.Assignment{}, fmt.Sprint(rng.IntN(3)), nil
		if rng.IntN(2) == 0 {
			m.instance = new(fmt.Sprint(rng.IntN(2)))
		}
	}
	return errcode.Code(r.ErrorCode)
}

func injectStreamsFault(rng *rand.Rand, b *broker, step int) {
	switch b.in.Refused = errcode.None; rng.IntN(8) {
	case 0:
		b.failover()
	case 1:
		b.in.Refused = errcode.NotEnoughReplicas
	case 2:
		if t, ok := b.in.Image.Topic("alpha"); ok {
			b.applyMetadata(&image.RemoveTopicRecord{TopicID: t.ID})
		}
		b.applyMetadata(topicRecords("alpha", record.UUID{1, byte(step)}, []int32{4, 4, 4, 2}[rng.IntN(4)])...)
	case 3:
		b.send(join("app", ""))
	case 4:
		b.send(&kmsg.DeleteGroupsRequest{Groups: []string{"app"}})
	default:
		b.advance(rng.Int64N(20_000))
	}
}

func heldTwice(g *group) string {
	if g.shareOrStreamsType() != streamsType {
		return ""
	}
	for i, a := range g.streams.members {
		for _, b := range g.streams.members[:i] {
			for _, t := range a.Held() {
				if a.RunsActive(t) && b.RunsActive(t) || a.ProcessID == b.ProcessID && b.Held().Has(t) {
					return fmt.Sprintf("%s and %s both hold %v", a.id, b.id, t)
				}
			}
		}
	}
	return ""
}
