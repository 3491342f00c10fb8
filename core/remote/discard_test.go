package remote

import (
	"reflect"
	"testing"

	"odradek/core/contract"
	"odradek/core/partition"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/tier"
	"odradek/internal/parts"
)

// The replica has the offsets 0 to 2, and the store should have 0 to 9. Each case lists the results of the jobs.
func TestRestartKeepsWhatTheStoreLacks(t *testing.T) {
	type (
		ranges  = []contract.OffsetRange
		results = []contract.TierDone
	)
	all, last := ranges{{To: 3}}, ranges{{From: 2, To: 3}}
	down, noManifest := contract.TierDone{Failure: contract.TierUnavailable},
		contract.TierDone{Failure: contract.TierMissing}
	for name, c := range map[string]struct {
		leads, blocked, waits bool
		committed             record.Offset
		results               results
		rescued               ranges
	}{
		"nothing is missing":       {committed: 3, results: results{{}}},
		"uploaded":                 {committed: 3, results: results{{Lost: all}, {}}},
		"uploaded by a leader":     {committed: 3, leads: true, results: results{{Lost: all}, {}}},
		"above the high watermark": {committed: 2, results: results{{Lost: last}}, rescued: last},
		"nothing is committed":     {results: results{{Lost: all}}, rescued: all},
		"partly uploaded":          {committed: 2, results: results{{Lost: all}, {Lost: last}}, rescued: last},
		"an upload fails":          {committed: 3, results: results{{Lost: all}, down}, waits: true},
		"uploads keep failing":     {committed: 3, results: results{{Lost: all}, down, down, down}, rescued: all},
		"the store is not ours":    {committed: 3, blocked: true, results: results{{Lost: all}}, rescued: all},
		"the store is down":        {committed: 3, results: results{down, down, down, down}, waits: true},
		"no manifest":              {committed: 3, results: results{noManifest}, waits: true},
		"no manifest for a leader": {committed: 3, leads: true, results: results{noManifest}, rescued: all},
	} {
		t.Run(name, func(t *testing.T) {
			node := parts.New(t)
			logs := replica.New(node.Env, node.Dirs, node.Metadata)
			node.Log.HighWatermark = c.committed
			rep := logs.Open(node.ID, node.Topic, node.Log, false)
			rep.Assign(partition.Assignment{Leader: 2, Replicas: []record.NodeID{1, 2}, ISR: []record.NodeID{2}}, 0,
				&partition.Facts{})
			rep.Pointer = tier.Pointer{Tiered: true, End: 10}
			h := New(node.Env, node.Dirs, node.Lifecycle, logs)
			if c.blocked {
				h.owner.problem = "another cluster owns the store"
			}
			p := &partitionState{rep: rep, restart: restartState{wanted: true, leads: c.leads}}
			p.job = 1 // prevents real jobs
			for i, done := range c.results {
				if !h.checkBeforeDiscard(p) {
					t.Fatalf("the check ends before job %d", i)
				}
				p.restart.discard.started = true
				h.onDiscardChecked(p, &runningJob{all: p.restart.discard.uploads}, &done)
			}
			if waits := h.checkBeforeDiscard(p); waits != c.waits {
				t.Fatalf("the restart waits: %t", waits)
			} else if waits {
				return
			}
			if h.restartAt(p, 10, nil); !reflect.DeepEqual(h.results.Restarts[0].Rescue, c.rescued) {
				t.Errorf("the restart keeps %v, want %v", h.results.Restarts[0].Rescue, c.rescued)
			}
		})
	}
}
