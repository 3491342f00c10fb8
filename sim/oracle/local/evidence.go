package local

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/oracle"
)

// restoreEvidence is what a process must store and report, so that the cluster can detect a restored disk.
type restoreEvidence struct {
	// lastKnownUse holds, for each log directory without a clean shutdown, the metadata offset at which the directory's
	// own files show that it was still in use. The entry is deleted when the process first writes the directory's
	// history file.
	lastKnownUse map[stream.DirID]record.Offset
	committed    record.Offset // end of the metadata that the history files record as committed
	// The latest registration of each controller that this process has appended.
	registered map[record.NodeID]record.UUID
}

func (e *restoreEvidence) start(boot *contract.Boot) {
	e.lastKnownUse, e.registered = map[stream.DirID]record.Offset{}, map[record.NodeID]record.UUID{}
	end := boot.Metadata.LogEnd
	for _, s := range boot.Snapshots {
		end = max(end, s.End)
	}
	for i := range boot.Dirs {
		h, age := evidence.ParseHistory(boot.Dirs[i].History), end
		if stream.DirID(i) != contract.MetadataDir && len(h.Incarnations) > 0 {
			age = min(age, h.MetadataEnd)
		}
		if h.Unverified {
			age = min(age, h.Since)
		}
		if !boot.Dirs[i].Clean {
			e.lastKnownUse[stream.DirID(i)] = age
		}
		e.committed = max(e.committed, h.MetadataEnd)
	}
	if e.committed > end { // the metadata log itself was restored from an older copy
		e.committed = 0
	}
}

func (c *Checker) checkEvidence(s *oracle.Step) {
	for i := range s.Effects.Stores {
		if store := &s.Effects.Stores[i]; store.Slot.Name == evidence.HistoryFile {
			c.checkHistory(store)
		}
	}
	changed := false
	for i := range s.Effects.Disk {
		if op := &s.Effects.Disk[i]; op.Stream == stream.Metadata {
			c.evidence.applyMetadataOp(op)
			changed = true
		}
	}
	if changed {
		return // the outputs do not show whether a request was built before or after the change
	}
	for i := range s.Effects.Calls {
		if call := &s.Effects.Calls[i]; call.Lane == contract.LaneQuorum {
			c.checkPosition(call)
		}
	}
}

// checkHistory verifies that, after a crash, the first history file that a process writes marks its directory as
// unverified. The recorded offset must not be later than the directory's last known use.
func (c *Checker) checkHistory(store *contract.Store) {
	age, crashed := c.evidence.lastKnownUse[store.Slot.Dir]
	if !crashed {
		return
	}
	delete(c.evidence.lastKnownUse, store.Slot.Dir)
	if h := evidence.ParseHistory(store.Bytes); !h.Unverified || h.Since > age {
		c.fail("evidence", "log directory %d may be a snapshot from metadata offset %d, but its history has "+
			"unverified=%t since offset %d", store.Slot.Dir, age, h.Unverified, h.Since)
	}
}

func (e *restoreEvidence) applyMetadataOp(op *contract.DiskOp) {
	if op.Kind == contract.DiskTruncate {
		clear(e.registered)
		e.committed = min(e.committed, op.To)
	}
	if op.Kind != contract.DiskAppend || op.Batch.Control() {
		return
	}
	const registerController = 27 // the record type, which follows the frame version
	for it := op.Batch.Records(nil, nil); it.Next(); {
		if value := it.Record.Value; len(value) > 1 && value[1] == registerController {
			r, _, _ := image.ParseRecord(slices.Clone(value)) // Q3 reports records that cannot be parsed
			if c, ok := r.(*image.RegisterControllerRecord); ok {
				e.registered[c.ControllerID] = c.IncarnationID
			}
		}
	}
}

// checkPosition verifies that a Fetch or Vote request of the quorum includes all the information that could show that
// the receiver's disk is outdated.
func (c *Checker) checkPosition(call *contract.Call) {
	var p evidence.Position
	var ok bool
	switch req := call.Body.(type) {
	case *kmsg.FetchRequest:
		p, ok = evidence.PositionIn(&req.UnknownTags)
	case *kmsg.VoteRequest:
		p, ok = evidence.PositionIn(&req.UnknownTags)
	}
	if !ok {
		return
	}
	if p.Committed.End < c.evidence.committed {
		c.fail("evidence", "the node reports metadata up to offset %d as committed, but its disk recorded %d",
			p.Committed.End, c.evidence.committed)
	}
	// The request omits the registration of a controller that runs an earlier release.
	if want, known := c.evidence.registered[call.Node]; known && !p.Receiver.IsZero() && p.Receiver != want {
		c.fail("evidence", "the node reports incarnation %v of controller %d, but its log last registered %v",
			p.Receiver, call.Node, want)
	}
}
