package segment

import (
	"odradek/core/contract"
	"odradek/core/stream"
)

// Ahead writes the batches of replicas that are catching up, before their Append operations run (see catchup.go). It
// needs no exclusive access to the Dir.
type Ahead struct {
	dir      *dirFiles
	catchUps []catchUpWrite
}

// Ahead returns the work that can run before ops, or nil if there is none.
func (d *Dir) Ahead(ops []contract.DiskOp) *Ahead {
	if d.fenced != nil {
		return nil
	}
	catchUps := d.catchUpWrites(ops)
	if len(catchUps) == 0 {
		return nil
	}
	return &Ahead{dir: &d.dirFiles, catchUps: catchUps}
}

// Steps returns the number of steps. Each must run exactly once.
func (a *Ahead) Steps() int { return 1 }

// Step runs a step. It does not touch the state that requires exclusive use of the Dir.
func (a *Ahead) Step(int) {
	for i := range a.catchUps {
		a.catchUps[i].write(a.dir)
	}
}

// Take records the results of a in the Dir, so that the operations can use them. It takes the log directory offline if
// batches could not be written.
func (d *Dir) Take(a *Ahead, events []contract.Event) []contract.Event {
	for i := range a.catchUps {
		p := &a.catchUps[i]
		if p.Err != nil {
			return d.fence(p.log.ID(), p.Err, events)
		}
		p.recordInLog(d)
	}
	return events
}

// GiveUp takes the log directory offline because of an error in concurrent background work.
func (d *Dir) GiveUp(id stream.ID, err error, events []contract.Event) []contract.Event {
	return d.fence(id, err, events)
}
