package segment

import (
	"errors"
	"fmt"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/vfs"
)

// Host lends the directories of a node to work that goes on beside their use.
type Host interface {
	// View is Views.
	View(id stream.ID) (v View, done func(), ok bool)
	// Dir returns a directory, of which nothing may be used but what is safe beside a Write.
	Dir(id stream.DirID) *Dir
	// With has do use a directory alone, and takes over what has become of a stream's files then.
	With(dir stream.DirID, id stream.ID, do func(*Dir))
}

// Upkeep carries out the jobs that move, scrub and mend logs. One of each kind may run at a time,
// beside those of the others; a Handover counts as a move.
type Upkeep struct {
	host    Host
	futures map[record.UUID]*future
	mending *mending

	moveBuf, scrubBuf, mendBuf []byte
}

// NewUpkeep returns the upkeep of a host's directories.
func NewUpkeep(host Host) *Upkeep { return &Upkeep{host: host, futures: map[record.UUID]*future{}} }

// IsUpkeep reports whether a job is one for Upkeep.Do.
func IsUpkeep(job *contract.Job) bool {
	return job.Kind == contract.JobMove || job.Kind == contract.JobScrub || job.Kind == contract.JobMend
}

// Do carries out a job. Its completion is the last of the events; IOFailed may come before it.
func (u *Upkeep) Do(job *contract.Job) (events []contract.Event) {
	ev := contract.Event{Stream: job.Stream, Job: job.ID}
	switch job.Kind {
	case contract.JobMove:
		ev.Kind = contract.EvMoved
		ev.Moved, events = u.move(job.Move)
	case contract.JobScrub:
		ev.Kind, ev.Scrubbed = contract.EvScrubbed, u.scrub(job.Stream, job.Scrub)
	default:
		ev.Kind = contract.EvMended
		ev.Mended, events = u.mend(job.Stream, job.Mend)
	}
	return append(events, ev)
}

// Close closes the files of what is not finished. Nothing may be under way.
func (u *Upkeep) Close() {
	for name := range u.futures { // any order: each for itself
		u.forget(name)
	}
	if m := u.mending; m != nil && !m.kept {
		m.out.close()
	}
	u.mending = nil
}

// errLater ends a step that may go well another time.
var errLater = errors.New("temporarily unavailable")

// unread is a failure to read what is copied. It says nothing of the directory that is written to.
func unread(name string, err error) error { return fmt.Errorf("%w: %s: %v", errLater, name, err) }

// failure says what an error means for the core. An input/output error gives up the directory that
// was written to.
func (u *Upkeep) failure(dir stream.DirID, id stream.ID, err error) (errcode.Code, []contract.Event) {
	switch {
	case errors.Is(err, errLater):
		return errcode.OffsetNotAvailable, nil
	case errors.Is(err, vfs.ErrIO):
		return errcode.KafkaStorageError, u.giveUp(dir, id, err)
	}
	return errcode.KafkaStorageError, nil
}

func (u *Upkeep) giveUp(dir stream.DirID, id stream.ID, err error) (events []contract.Event) {
	u.host.With(dir, id, func(d *Dir) { events = d.fence(id, err, nil) })
	return events
}

// sealedAt returns the segment at base if another one follows it, and where that one begins.
func (v *View) sealedAt(base record.Offset) (s *segment, bound record.Offset) {
	for i := range v.sealed {
		if v.sealed[i].base == base {
			return &v.sealed[i], v.segment(i + 1).base
		}
	}
	return nil, 0
}
