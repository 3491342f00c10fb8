package backup

import (
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
	"odradek/core/replica/remote"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/internal/testkit/parts"
)

// A restore point is abandoned if and only if its pack would cover the lost offset 1.
func TestNoCutPacksLostOffsets(t *testing.T) {
	for _, c := range []struct {
		tierEnd, packed record.Offset
		abandoned       bool
	}{{0, 0, true}, {1, 0, true}, {0, 1, true}, {2, 0, false}, {3, 0, false}, {0, 2, false}} {
		node := parts.New(t)
		logs := replica.New(node.Env, node.Dirs, node.Metadata)
		rep := logs.Open(node.ID, node.Topic, node.Log, false)
		rep.Assign(node.Assigned, 0, &partition.Facts{})
		rep.BackedUp, rep.Pointer.End, rep.Lost = true, c.tierEnd, []contract.OffsetRange{{From: 1, To: 2}}
		h := New(node.Env, logs, remote.New(node.Env, node.Dirs, node.Lifecycle, logs), nil)
		h.chains = map[stream.ID]packChain{rep.ID: {packs: []packRef{{tier.Pack{Point: 1}, c.packed}}}}
		h.cut(tier.Data)
		named := strings.HasPrefix(h.blockedReason, "partition a-0 is not ready: offsets 1 to 1 are corrupt")
		if h.point.failed != c.abandoned || named != c.abandoned || len(h.point.cuts) == 0 != c.abandoned {
			t.Errorf("%+v: the cuts are %v, and the reason is %q", c, h.point.cuts, h.blockedReason)
		}
	}
}
