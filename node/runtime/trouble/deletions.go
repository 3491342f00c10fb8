package trouble

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// deletionsPausedTag is an empty tagged field of a DescribeLogDirs response. See SetDeletionsPaused.
const deletionsPausedTag = 10_034

// SetDeletionsPaused marks the response of a broker on which a recovery flag has paused retention and compaction.
func SetDeletionsPaused(resp *kmsg.DescribeLogDirsResponse) {
	resp.UnknownTags.Set(deletionsPausedTag, nil)
}

// DeletionsPausedIn returns the problem of a broker whose response SetDeletionsPaused has marked, or nil.
func DeletionsPausedIn(resp *kmsg.DescribeLogDirsResponse, id int32) (t *Trouble) {
	resp.UnknownTags.Each(func(tag uint32, _ []byte) {
		if tag == deletionsPausedTag {
			// Broker stays unset, because this does not explain the broker's other findings.
			t = &Trouble{Urgency: Watch, Broker: -1, Key: fmt.Sprint("deletions-paused ", id),
				Text:   fmt.Sprintf("broker %d runs with --discard-metadata or --accept-data-loss", id),
				Effect: "retention and compaction are paused until it restarts without the flag",
				Next:   "docs/operations/backup.md#restored-or-wiped-controllers"}
		}
	})
	return t
}
