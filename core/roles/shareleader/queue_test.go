package shareleader

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
	"odradek/internal/testkit/parts"
)

// The metadata of a withdrawn broker still names it as the leader. It keeps only the partitions that no other broker
// can lead.
func TestWithdrawnBrokerRejectsShareConsumers(t *testing.T) {
	for _, c := range []struct {
		withdrawn bool
		isr       []record.NodeID
		want      errcode.Code
	}{
		{false, []record.NodeID{1, 2}, errcode.None},
		{true, []record.NodeID{1, 2}, errcode.NotLeaderOrFollower},
		{true, []record.NodeID{1}, errcode.None},
	} {
		for _, loaded := range []bool{false, true} {
			p := parts.New(t)
			logs := replica.New(p.Env, p.Dirs, p.Metadata)
			rep := logs.Open(p.ID, p.Topic, p.Log, false)
			p.Assigned.Replicas, p.Assigned.ISR = []record.NodeID{1, 2}, c.isr
			rep.Assign(p.Assigned, 0, &partition.Facts{})
			h := New(p.Env, p.Lifecycle, logs)
			r := &request{Request: &contract.Request{}, group: h.groupNamed("workers")}
			if loaded {
				r.group.queues = []*queue{{group: r.group, id: rep.ID, rep: rep}}
			}
			h.Withdrawn = c.withdrawn
			q, _, code := h.lookUp(r, p.ID)
			if code != c.want || (q != nil) != (loaded && c.want == errcode.None) {
				t.Errorf("%+v, loaded %t: got %v, and a queue: %t", c, loaded, code, q != nil)
			}
		}
	}
}
