package tiercmd

import (
	"context"
	"fmt"
	"slices"

	"odradek/clientlib"
	"odradek/internal/base/input/lazyregexp"
)

// These patterns match the reasons why the broker that coordinates the object store keeps an expired restore point. The
// broker reports the reasons only as text.
var (
	keptForOffsets = lazyregexp.New(`^restore point (\d+) does not expire, .*? (offsets \d+ to \d+ of (\S+)-\d+) `)
	keptForKey     = lazyregexp.New(`^restore point (\d+) does not expire, .*? and cannot be checked `)
)

// logRelease prints which expired restore points --delete-unknown will allow the brokers to delete.
func (s *Session) logRelease(ctx context.Context, topics []string) {
	brokers, _ := s.Client.Admin().TierStatus(ctx) // the verification that follows reports any error
	for i := range brokers {
		b := &brokers[i]
		if b.Broker != b.Coordinator || b.Backup.Newest.Number == 0 {
			continue
		}
		reason := ""
		for _, f := range b.Failures {
			if f.Operation == "expiry" {
				reason = f.Reason
			}
		}
		s.Log("%s", describeRelease(reason, topics))
	}
}

// describeRelease describes the effect of --delete-unknown on the expired restore points. An empty list of topics means
// all topics.
func describeRelease(reason string, topics []string) string {
	if m := keptForKey().FindStringSubmatch(reason); m != nil {
		if len(topics) > 0 {
			return fmt.Sprintf("restore point %s stays, because its key is not configured: to release it, run the "+
				"command without a topic", m[1])
		}
		return fmt.Sprintf("releasing restore point %s and the later points whose key is not configured", m[1])
	}
	switch m := keptForOffsets().FindStringSubmatch(reason); {
	case m == nil:
		return "releasing no restore point, because the brokers report none that does not expire"
	case len(topics) > 0 && !slices.Contains(topics, m[3]):
		return fmt.Sprintf("restore point %s stays, because it may have the last copy of %s", m[1], m[2])
	default:
		return fmt.Sprintf("releasing restore point %s, which may have the last copy of %s", m[1], m[2])
	}
}

// HeldPoint is an expired restore point that the brokers do not delete.
type HeldPoint struct {
	Number string
	// Offsets describes the records of Topic whose last copy the point may have. Both are empty if the point is held
	// because its encryption key is not configured.
	Offsets, Topic string
}

// HeldPointOf returns the restore point at which expiry has stopped, or the zero value.
func HeldPointOf(brokers []clientlib.TierStatus) HeldPoint {
	for i := range brokers {
		for _, f := range brokers[i].Failures {
			if m := keptForKey().FindStringSubmatch(f.Reason); m != nil {
				return HeldPoint{Number: m[1]}
			}
			if m := keptForOffsets().FindStringSubmatch(f.Reason); m != nil {
				return HeldPoint{m[1], m[2], m[3]}
			}
		}
	}
	return HeldPoint{}
}
