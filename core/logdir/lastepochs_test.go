package logdir

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/evidence"
	"odradek/core/record"
	"odradek/core/stream"
)

func TestSupersededCopy(t *testing.T) {
	const stoppedIn, lastEpoch = 58, 3
	id := stream.ID{Topic: record.UUID{7}, Partition: 1}
	for _, c := range []struct {
		name string
		dir  contract.Dir
		ends record.Epoch
		want bool
	}{
		{"the same log", contract.Dir{Clean: true, Epoch: stoppedIn}, lastEpoch, false},
		{"an earlier copy", contract.Dir{Clean: true, Epoch: stoppedIn}, lastEpoch - 1, true},
		{"another release has run and stopped", contract.Dir{Clean: true, Epoch: stoppedIn + 9}, 0, false},
		{"the same log, and the first start has crashed", contract.Dir{}, lastEpoch, false},
		{"an earlier copy, and the first start has crashed", contract.Dir{}, lastEpoch - 1, true},
	} {
		var files [2][]byte
		l := bootAfterCrash(1, files, 0)
		l.StoreLastEpochs(0, stoppedIn, []evidence.LastEpoch{{ID: id, Epoch: lastEpoch}})
		if l.LastEpochsStored() || flush(l, &files) != 1 || !l.LastEpochsStored() {
			t.Fatalf("%s: the shutdown must wait for exactly one file", c.name)
		}

		c.dir.History = files[0]
		l = New(&env.Env{Incarnation: record.UUID{2}, Effects: &contract.Effects{}})
		l.Dirs = make([]DirState, 1)
		l.BootHistories([]contract.Dir{c.dir}, 0)
		if got := l.Superseded(0, id, c.ends); got != c.want {
			t.Errorf("%s: superseded %t, want %t", c.name, got, c.want)
		}

		// The result survives a crash. The entries of other logs are dropped, because those may be truncated.
		l.UpdateHistories(10, true)
		flush(l, &files)
		if got := bootAfterCrash(3, files, 10).Superseded(0, id, 0); got != c.want {
			t.Errorf("%s: after a crash, superseded %t, want %t", c.name, got, c.want)
		}
	}
}
