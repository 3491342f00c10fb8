package remote

import (
	"reflect"
	"testing"

	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
	"odradek/core/tier"
	"odradek/internal/testkit/parts"
)

// The replica has the offsets 0 to 2, and the store should have 0 to 9. Each case lists the results of the jobs.
func TestRestartKeepsWhatTheStoreLacks(t *testing.T) {
	type (
		ranges  = []contract.OffsetRange
		results = []contract.TierDone
	)
	all, last := ranges{{To: 3}}, ranges{{From: 2, To: 3}}
	lost := func(r ranges) contract.TierDone { return contract.TierDone{Offset: 3, Lost: r} }
	ok, down := lost(nil), contract.TierDone{Failure: contract.TierUnavailable}
	noManifest := contract.TierDone{Failure: contract.TierMissing}
	for name, c := range map[string]struct {
		leads, blocked, waits, open bool // open: a transaction begins at offset 2
		results                     results
		rescued                     ranges
	}{
		"nothing is missing":   {results: results{ok}},
		"several jobs":         {results: results{{Offset: 1}, lost(last), ok}},
		"uploaded":             {results: results{lost(all), ok}},
		"uploaded by a leader": {leads: true, results: results{lost(all), ok}},
		"open transaction":     {open: true, results: results{lost(last)}, rescued: last},
		"partly uploaded":      {open: true, results: results{lost(all), lost(last)}, rescued: last},
		"uploads fail":         {results: results{lost(all), down, down, down, down}, waits: true},
		"a leader's uploads fail": {leads: true, results: results{lost(all), down, down, down, lost(all)},
			rescued: all},
		"the store is not ours":    {blocked: true, results: results{lost(all)}, rescued: all},
		"the store is down":        {leads: true, results: results{down, down, down, down}, waits: true},
		"no manifest":              {results: results{noManifest}, waits: true},
		"no manifest for a leader": {leads: true, results: results{noManifest}, rescued: all},
	} {
		t.Run(name, func(t *testing.T) {
			node := parts.New(t)
			logs := replica.New(node.Env, node.Dirs, node.Metadata)
			if node.Log.HighWatermark = 0; c.open {
				node.Log.Producers = []producer.Entry{{ID: 1, Open: true, TxnFirst: 2}}
			}
			rep := logs.Open(node.ID, node.Topic, node.Log, false)
			rep.Assign(partition.Assignment{Leader: 2, Replicas: []record.NodeID{1, 2}, ISR: []record.NodeID{2}}, 0,
				&partition.Facts{})
			rep.Pointer = tier.Pointer{Tiered: true, End: 10}
			h := New(node.Env, node.Dirs, node.Lifecycle, logs)
			if c.blocked {
				h.owner.state = inConflict
			}
			p := &partitionState{rep: rep, restart: restartState{wanted: true, leads: c.leads}}
			p.job = 1 // prevents real jobs
			for i, done := range c.results {
				if !h.checkBeforeDiscard(p) {
					t.Fatalf("the check ends before job %d", i)
				}
				p.discard.started = true
				job := h.discardJob(p, p.uncheckedRange(), p.discard.uploads)
				h.onDiscardChecked(p, &runningJob{all: job.All, discard: job.Discard}, &done)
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
