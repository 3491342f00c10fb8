package replica

import (
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/logdir"
	"odradek/core/logdir/checkpoint"
	"odradek/core/replica/relocate"
)

// The target of an announced move has the partition's log start offset, which must not outlive the move.
func TestAbortedMoveRewritesTheLogStartCheckpointOfItsTarget(t *testing.T) {
	dirs := &logdir.Dirs{Files: checkpoint.New(2)}
	l := &Logs{logdir: dirs}
	l.WithdrawMove(&relocate.Move{Future: contract.Future{Topic: "orders", Dir: 1}, Stage: relocate.Announced})
	builds := slices.Collect(dirs.Files.Builds)
	if len(builds) != 1 || builds[0].Dir != 1 || builds[0].Kind != checkpoint.LogStarts {
		t.Errorf("got the builds %+v, want one of the log start checkpoint in directory 1", builds)
	}
}
