package inject

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"slices"

	"odradek/core/contract"
	"odradek/disk/vfs"
	"odradek/sim/cluster"
	"odradek/sim/mark"
)

// Every fault that changes a stored file of a partition describes the change as a damage, and applies it with
// hitSegment or hitOtherFile. Those decide whether the broker can be expected to handle it, and tell the oracles.

// effect is a way in which a file is damaged.
type effect string

const (
	wrong      effect = "wrong"
	zeroed     effect = "zeroed"
	old        effect = "old"        // a write was lost, so the bytes are those from before it
	unreadable effect = "unreadable" // the oracles see wrong bytes, and every read by the broker fails
	short      effect = "short"
	missing    effect = "missing"
)

// shortens reports whether the effect removes bytes. That happens only while the node is down.
func (e effect) shortens() bool { return e == short || e == missing }

// damage is one change of a file.
type damage struct {
	path   string
	effect effect
	at     int64  // the position of bytes, or the new length if the effect shortens the file
	bytes  []byte // the new bytes
}

// verdict is the result of an attempt to damage a file.
type verdict int

const (
	skipped verdict = iota // it would change nothing, destroy the last copy, or be undetectable in Kafka's format
	injected
	// losesEnd means that the damage was not applied, because recovery may take it for an interrupted write. The
	// node then has an earlier state, as after a restore.
	losesEnd
)

// unreadableBlock returns the damage that makes the block around a position unreadable.
func unreadableBlock(n *cluster.Node, file string, pos int64) damage {
	data, _ := n.Disk.DurableData(file)
	start := pos / vfs.Block * vfs.Block
	inverted := slices.Clone(data[start:min(start+vfs.Block, int64(len(data)))])
	for i := range inverted {
		inverted[i] = ^inverted[i]
	}
	return damage{path: file, effect: unreadable, at: start, bytes: inverted}
}

func (d damage) end() int64 { return d.at + int64(len(d.bytes)) }

// result returns the contents that a file has after the damage.
func (d damage) result(before []byte) []byte {
	if d.effect.shortens() {
		return before[:d.at]
	}
	after := slices.Clone(before)
	copy(after[d.at:], d.bytes)
	return after
}

// apply changes the file on the disk and in the page cache. It fails if they have different files under that name.
func (d damage) apply(n *cluster.Node) bool {
	if d.effect.shortens() {
		asAnotherProcess(n, func() error { return d.shorten(n.Disk.Mount()) })
		n.W.Note(n.Name, fmt.Sprintf("operator: %s is %s from byte %d on", d.path, d.effect, d.at))
		return true
	}
	if n.Disk.Corrupt(d.path, d.at, d.bytes) != nil {
		return false
	}
	if d.effect == unreadable {
		makeUnreadable(n, d.path, d.at, d.end())
	} else {
		n.W.Note(n.Name, fmt.Sprintf("rotten: %s is %s from byte %d to %d", d.path, d.effect, d.at, d.end()))
	}
	return true
}

func (d damage) shorten(fs vfs.FS) error {
	if d.effect == missing {
		return errors.Join(fs.Remove(d.path), fs.SyncAll())
	}
	file, err := fs.Open(d.path)
	if err != nil {
		return err
	}
	return errors.Join(file.Truncate(d.at), file.Close(), fs.SyncAll())
}

func makeUnreadable(n *cluster.Node, file string, start, end int64) {
	if err := n.Disk.MakeUnreadable(file, start, end-start); err != nil {
		panic("invariant: a file that was just corrupted does not exist: " + err.Error())
	}
	if path.Ext(file) == ".log" {
		n.W.Reach(mark.UnreadableSegment)
	} else {
		n.W.Reach(mark.UnreadableState)
	}
	n.W.Note(n.Name, fmt.Sprintf("unreadable: %s from byte %d to %d", file, start, end))
}

// hitOtherFile damages a file that holds no batches.
func (d damage) hitOtherFile(n *cluster.Node) verdict {
	before, _ := n.Disk.DurableData(d.path)
	after := d.result(before)
	changes := d.effect == missing || !bytes.Equal(before, after)
	// A lost write brings back an earlier checksum too.
	isDetectable := d.effect != old && keepsChecksum(after) || tells(n, d.path, before, after)
	if !changes || !isDetectable || !d.apply(n) {
		return skipped
	}
	n.Disk.Rotten[d.path] = true
	if kindOf(path.Base(d.path)) == txnIndexFile {
		p := n.W.Ledger.In(path.Dir(d.path))
		p.TxnIndexHitOn = append(p.TxnIndexHitOn, n)
	}
	if path.Base(d.path) == contract.CleanMark {
		n.W.Replicas.EndedUnclean(n.Self()) // the controller cannot tell that nothing was lost
	}
	return injected
}

// damageAtStart applies the damage that has waited for the node to be down.
func (w *Injector) damageAtStart(n *cluster.Node) {
	do := n.DamageAtStart
	n.DamageAtStart = nil
	if do != nil && w.Phase == cluster.PhaseSafety && n.RoomAt == 0 {
		do()
	}
}
