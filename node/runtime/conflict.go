package runtime

import (
	"errors"
	"path/filepath"
	"strings"
	"time"

	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/disk/segment"
	"odradek/internal/base/trouble"
)

// errLogCorrupt ends the first attempt of Start.
var errLogCorrupt = errors.New("the metadata log is corrupt")

// limitConsent removes --accept-data-loss if it is left over from a completed recovery, so that it cannot accept a
// later loss that the operator has never seen. A start without the flag makes it effective again.
func (n *Node) limitConsent(given *Quorum) error {
	d := n.dirs[contract.MetadataDir]
	dir := segment.OpenDir(d.fs, contract.MetadataDir)
	used, err := dir.ReadOptional(evidence.ConsentFile)
	if err != nil || used == nil {
		return err
	}
	if !given.AcceptsLoss {
		return dir.WriteSlot(contract.Store{Slot: consentSlot, Remove: true})
	}
	given.AcceptsLoss = false
	n.log.Warn("--accept-data-loss is ignored: this node has already recovered with it",
		"hint", "remove the flag; to accept another loss, delete "+filepath.Join(d.path, evidence.ConsentFile))
	return nil
}

var consentSlot = contract.Slot{Dir: contract.MetadataDir, Name: evidence.ConsentFile}

// useUpConsent is called when the node is ready. Until then, a restart continues the same recovery.
func (n *Node) useUpConsent(given *Quorum) {
	if !given.AcceptsLoss {
		return
	}
	d := n.dirs[contract.MetadataDir]
	text := "This node has recovered with --accept-data-loss, and ignores that flag while this file exists.\n"
	store := contract.Store{Slot: consentSlot, Bytes: []byte(text)}
	if err := segment.OpenDir(d.fs, contract.MetadataDir).WriteSlot(store); err != nil {
		n.log.Warn("--accept-data-loss will also apply to the next start", "reason", err.Error())
	}
}

// resolveConflict reads the file in which the node records that its metadata log conflicts with the cluster's, and
// implements --discard-metadata. Without --accept-data-loss, that flag takes effect only if the node has no quorum
// state or has recorded a conflict.
func (n *Node) resolveConflict(given *Quorum, boot *contract.Boot) (err error) {
	d := n.dirs[contract.MetadataDir]
	dir := segment.OpenDir(d.fs, contract.MetadataDir)
	if boot.Quorum.AcceptsLoss = given.AcceptsLoss; given.AcceptsLoss {
		n.log.Warn("--accept-data-loss is set: this node votes, leads and truncates even if that loses committed data",
			"hint", "remove the flag once the cluster has recovered")
	}
	if boot.Quorum.PausesDeletions = n.cfg.Broker && given.Discards; boot.Quorum.PausesDeletions {
		n.log.Warn("retention and compaction are paused, because restored metadata may have outdated topic settings",
			"hint", "check the topics' retention and cleanup.policy, then restart without --discard-metadata")
	}
	if n.isSecondAttempt {
		backupName, err := dir.DiscardCorruptMetadata()
		if err != nil {
			return err
		}
		n.logDiscarded(backupName)
	}
	if boot.Quorum.Conflict, err = dir.ReadOptional(evidence.ConflictFile); err != nil || !given.Discards {
		return err
	}
	state, err := dir.ReadOptional(contract.QuorumStateSlot.Name)
	if err != nil {
		return err
	}
	conflict, _ := evidence.ParseConflict(boot.Quorum.Conflict)
	if conflict != evidence.Forked && conflict != evidence.Diverged && state != nil && !given.AcceptsLoss {
		n.log.Warn("--discard-metadata is ignored: this node has recorded no conflict with the cluster's metadata",
			"hint", "remove the flag, or add --accept-data-loss to discard the metadata regardless")
		return nil
	}
	backupName, err := dir.DiscardMetadata()
	if err != nil {
		return err
	}
	n.logDiscarded(backupName)
	boot.Quorum.Conflict = evidence.DiscardedFile()
	return dir.WriteSlot(contract.Store{Slot: contract.ConflictSlot, Bytes: boot.Quorum.Conflict})
}

// logDiscarded logs the new name of the metadata log's directory, which is empty if there was none.
func (n *Node) logDiscarded(name string) {
	if name != "" {
		n.log.Warn("the metadata log is set aside; this node copies the metadata from the controllers",
			"path", filepath.Join(n.dirs[contract.MetadataDir].path, name))
	}
}

// startsAgain reports whether a halt only ends the first attempt of Start, which has found the metadata log corrupt.
func (n *Node) startsAgain(h *contract.Halt) bool {
	if !h.CopiesMetadata || n.served || n.isSecondAttempt {
		return false
	}
	cause, _, _ := strings.Cut(h.Reason, ". ") // The advice that follows is for a node that stays down.
	n.log.Error("metadata-corrupt", "reason", cause, "remedy", "the node copies the log again")
	close(n.logCorrupt)
	return true
}

// troubleSince returns a problem that began at the given time, or nil if since is nil.
func troubleSince(since *time.Time, t trouble.Trouble) *trouble.Trouble {
	if since == nil {
		return nil
	}
	t.Since = *since
	return &t
}

func (n *Node) divergedTrouble() *trouble.Trouble {
	return troubleSince(n.health.diverged.Load(), trouble.Diverged(int32(n.cfg.NodeID)))
}

func (n *Node) cannotVoteTrouble() *trouble.Trouble {
	return troubleSince(n.health.noVote.Load(), trouble.CannotVote(int32(n.cfg.NodeID),
		"this controller has not caught up yet, or the voter set does not have this controller's metadata directory"))
}

func (n *Node) refusedTruncationTrouble() *trouble.Trouble {
	return troubleSince(n.health.refusesTruncation.Load(), trouble.KeepsCommitted(int32(n.cfg.NodeID), ""))
}
