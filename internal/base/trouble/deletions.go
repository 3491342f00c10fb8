package trouble

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// deletionsPausedTag is an empty tagged field of a DescribeLogDirs response. See SetDeletionsPaused.
const deletionsPausedTag = 10_034

// SetDeletionsPaused marks the response of a broker on which retention and compaction are paused.
func SetDeletionsPaused(resp *kmsg.DescribeLogDirsResponse) {
	resp.UnknownTags.Set(deletionsPausedTag, nil)
}

// DeletionsPausedIn returns the problem of a broker whose response SetDeletionsPaused has marked, or nil.
func DeletionsPausedIn(resp *kmsg.DescribeLogDirsResponse, id int32) (t *Trouble) {
	resp.UnknownTags.Each(func(tag uint32, _ []byte) {
		if tag == deletionsPausedTag {
			// Broker stays unset, because this does not explain the broker's other findings.
			t = &Trouble{Urgency: Watch, Broker: -1, Key: fmt.Sprint("deletions-paused ", id),
				Text:   fmt.Sprintf("broker %d has paused retention and compaction", id),
				Effect: "its disks fill up until you resume them",
				Next:   RecoveryPage + "#resume-retention-and-compaction"}
		}
	})
	return t
}
