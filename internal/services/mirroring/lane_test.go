package mirroring

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
)

func TestFailedPartitionReturnsInAFullFetch(t *testing.T) {
	for code, wantEpoch := range map[errcode.Code]int32{errcode.None: 5, errcode.TopicAuthorizationFailed: 0,
		errcode.UnknownTopicID: 0, errcode.InvalidFetchSessionEpoch: 0} {
		c := NewCopier(Config{})
		l := c.fetcherFor(1)
		l.session, l.epoch, l.full = 1, 5, false
		l.add(&partitionCopy{sourceID: record.UUID{1}, err: errorForCode(Source, "Fetch", noPartition, code, "")})
		c.sendFetch(l, minFetchBytes)
		if got := c.takeCalls()[0].Request.(*kmsg.FetchRequest).SessionEpoch; got != wantEpoch {
			t.Errorf("after %v, the session epoch is %d, want %d", code, got, wantEpoch)
		}
		c.Close()
	}
}
