package sim

import (
	"testing"

	"odradek/internal/testkit/need"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// fewer is how many seeds are run: a fraction of them in the short form.
func fewer(seeds uint64) uint64 {
	if !need.IsLong() {
		return max(2, seeds/8)
	}
	return seeds
}

// sweepOf runs seeds of a profile, every eighth of them twice: each ends well, and is the same run again, also where its changes of state are taken down.
func sweepOf(t *testing.T, p scenario.Profile, seeds uint64) (sum Result) {
	t.Helper()
	shared := cluster.NewCodec()
	for seed := range fewer(seeds) {
		r := Run(cluster.Config{Options: scenario.Draw(seed, p), Codec: shared})
		if r.Outcome != cluster.OK {
			t.Errorf("seed %d: %v: %s: %s", seed, r.Outcome, r.Oracle, r.Found)
			continue
		}
		if seed%8 == 0 {
			if again := Run(cluster.Config{Options: scenario.Draw(seed, p),
				Pairs: map[cluster.Pair]bool{}}); again.Digest != r.Digest {
				t.Errorf("seed %d is another run the second time: %v, then %v", seed, r.Digest, again.Digest)
			}
		}
		sum.Acked += r.Acked
		sum.Read += r.Read
		for m, reached := range r.Marks {
			sum.Marks[m] = sum.Marks[m] || reached
		}
		for k, n := range r.Faults {
			sum.Faults[k] += n
		}
	}
	return sum
}

// wants demands that seeds have come to what is rare; the few of the short form need not.
func (r *Result) wants(t *testing.T, marks []mark.Mark, kinds []scenario.FaultKind) {
	t.Helper()
	if !need.IsLong() {
		return
	}
	for _, m := range marks {
		if !r.Marks[m] {
			t.Errorf("never reached: %s", mark.Names[m])
		}
	}
	for _, k := range kinds {
		if r.Faults[k] == 0 {
			t.Errorf("no fault of kind %s", scenario.FaultTable[k].Name)
		}
	}
}

func TestQuorumSeeds(t *testing.T) {
	t.Parallel()
	r := sweepOf(t, scenario.Profile{Name: scenario.Quorum, Rate: scenario.Usual}, 60)
	r.wants(t, []mark.Mark{
		mark.LeaderChanged, mark.MetadataCut, mark.VoterWiped, mark.Snapshot, mark.SnapshotFetched, mark.Dark,
		mark.ElrOff,
	}, []scenario.FaultKind{
		scenario.IsolateNode, scenario.SplitNodes, scenario.CutWay, scenario.LossyWays, scenario.RollingRestart,
		scenario.WipeNode, scenario.PowerLoss, scenario.NodePause,
	})
}

func TestClusterSeeds(t *testing.T) {
	need.Slow(t)
	t.Parallel()
	r := sweepOf(t, scenario.Profile{Name: scenario.Cluster, Rate: scenario.Usual}, 50)
	r.wants(t, []mark.Mark{
		mark.LeaderChanged, mark.ReplicaCut, mark.ISRJoined, mark.ReplicaWiped, mark.Dark, mark.RelaxedGone,
		mark.ReplicaMended, mark.Retained, mark.DirLost, mark.PermanentSurvived,
	}, []scenario.FaultKind{
		scenario.BitRot, scenario.IndexRot, scenario.CheckpointRot, scenario.WipeNode, scenario.Darkness,
		scenario.IsolateNode, scenario.SplitNodes, scenario.CutWay, scenario.LossyWays,
		scenario.RollingRestart, scenario.PowerLoss, scenario.SyncError,
	})
	if need.IsLong() && (r.Acked < 2500 || r.Read < 5000) {
		t.Errorf("only %d records were acknowledged and %d read", r.Acked, r.Read)
	}
}

func TestDuelSeeds(t *testing.T) {
	need.Slow(t)
	t.Parallel()
	r := sweepOf(t, scenario.Profile{Name: scenario.Duel, Rate: scenario.Usual}, 100)
	r.wants(t, []mark.Mark{
		mark.LeaderChanged, mark.ReplicaCut, mark.ISRJoined,
	}, []scenario.FaultKind{
		scenario.PowerLoss, scenario.ProcessCrash, scenario.CleanRestart, scenario.NodePause, scenario.IsolateNode,
		scenario.CutWay,
	})
}

func TestIcebergSeeds(t *testing.T) {
	need.Slow(t)
	t.Parallel()
	r := sweepOf(t, scenario.Profile{Name: scenario.Iceberg, Rate: scenario.Usual}, 60)
	r.wants(t, []mark.Mark{mark.TableLateCommit, mark.TableRolledBack, mark.TableCloneCommitted, mark.TableResumed,
		mark.TableAheadOfLog, mark.TableLogDeleted, mark.TableLogCompacted}, nil)
}

// With all its decisions a seed is the same run.
func TestClusterEdits(t *testing.T) {
	need.Slow(t)
	t.Parallel()
	for _, p := range []scenario.Profile{{Name: scenario.Quorum, Rate: scenario.Usual},
		{Name: scenario.Duel, Rate: scenario.Usual}, {Name: scenario.Cluster, Rate: scenario.Usual},
		{Name: scenario.Operator, Rate: scenario.Usual}} {
		for seed := range fewer(4) {
			whole := Run(cluster.Config{Options: scenario.Draw(seed, p)})
			if again := Run(cluster.Config{Options: scenario.Draw(seed, p),
				Edit: &whole.Decisions}); again.Digest != whole.Digest {
				t.Errorf("%s, seed %d: another run with all its decisions: %v, then %v", p.Name, seed, whole.Digest, again.Digest)
			}
		}
	}
}

// A node whose rounds end without their system calls, or that calls durable what is only written, is found out by the oracles of both profiles.
func TestClusterOraclesFire(t *testing.T) {
	for _, p := range []scenario.Profile{{Name: scenario.Quorum, Rate: scenario.Usual},
		{Name: scenario.Duel, Rate: scenario.Usual}, {Name: scenario.Cluster, Rate: scenario.Usual}} {
		// any order: each by itself
		for name, b := range map[string]cluster.Broken{"a round ends without its fsyncs": {DurableUnsynced: true},
			"written is reported as durable": {WrittenDurable: true}} {
			caught := ""
			for seed := uint64(0); seed < 20 && caught == ""; seed++ {
				if r := Run(cluster.Config{Options: scenario.Draw(seed, p),
					Broken: b}); r.Outcome == cluster.Correctness {
					caught = r.Oracle
				}
			}
			t.Logf("%s, %s: %s", p.Name, name, caught)
			if caught == "" {
				t.Errorf("%s: %s: not found within 20 seeds", p.Name, name)
			}
		}
	}
}
