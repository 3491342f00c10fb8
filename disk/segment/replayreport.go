package segment

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/disk/segment/internal/journal"
	"odradek/disk/segment/internal/startup"
)

// ErrJournalRemoved is the error of a recovery that would lose the records of a removed journal.
var ErrJournalRemoved = errors.New("the write-ahead journal directory was removed after an unclean shutdown")

// KeptJournal is a journal that a replay has kept, because acknowledged records may be missing from the logs.
type KeptJournal struct {
	Files []string // relative to the log directory; an operator accepts the loss by removing them
	Why   string

	IsNew         bool // no earlier start has kept it
	HasUnreplayed bool // entries wait in it
}

// KeptJournals returns the journals that Replay has kept.
func (d *Dir) KeptJournals() []KeptJournal { return d.kept }

func (r *replay) keptJournals() (kept []KeptJournal) {
	for i := range r.plans {
		p := &r.plans[i]
		if p.Fate != startup.Keep {
			continue
		}
		k := KeptJournal{Files: []string{p.Run.List()}}
		if p.Origin == startup.Kept && p.Path != "" {
			k.Files = append(k.Files, p.Path)
		} else if p.Path != "" {
			k.Files = append(k.Files, p.Run.Kept())
		}
		reasons := describeWaiting(p)
		k.IsNew, k.HasUnreplayed = p.Origin != startup.Kept, len(reasons) > 0
		if p.Damage != startup.Intact {
			reasons = slices.Insert(reasons, 0, describeDamage(p.Damage))
		}
		k.Why = strings.Join(reasons, ", and ")
		kept = append(kept, k)
	}
	return kept
}

// describeDamage returns a clause that says why a journal may lack acknowledged records.
func describeDamage(damage startup.Damage) string {
	if damage == startup.Insufficient {
		return "a segment lacks records that precede those in the journal"
	}
	return "the journal was " + string(damage)
}

// describeWaiting returns a clause for each reason why entries are not applied.
func describeWaiting(p *startup.Plan) (clauses []string) {
	var seen []startup.Reason
	for _, s := range p.Steps {
		if !s.Action.Waits() || s.Owed == 0 || slices.Contains(seen, s.Reason) {
			continue
		}
		seen = append(seen, s.Reason)
		if folders := abbreviateList(p.Folders(s.Reason)); s.Reason == startup.Absent {
			clauses = append(clauses, "no online log directory contains "+folders+" from before the crash")
		} else {
			clauses = append(clauses, fmt.Sprintf("the journal was not applied to %s (%s)", folders, s.Reason))
		}
	}
	return clauses
}

// refusal returns why the plans must not be applied, or nil.
func (r *replay) refusal() error {
	if len(r.plans) == 0 || r.plans[0].Origin == startup.Kept {
		return nil
	}
	switch p := &r.plans[0]; {
	case p.Fate == startup.Refuse:
		return fmt.Errorf("%w, and the logs of %s lack acknowledged records that it held. The file %[3]s still "+
			"has them. If no other broker has run on this log directory since, restore them: in the log directory, "+
			"run `mkdir -p %[4]s && ln %[3]s %[5]s`. Otherwise, or to accept the loss, run `rm %[3]s` there. Then "+
			"start the node again, and exclude %[4]s from cleanup jobs", ErrJournalRemoved,
			abbreviateList(p.Folders(startup.MayBeTruncated)), journal.Link, journal.Folder, journal.File)
	case r.dirs[0].options.KeepsUnappliedJournal && len(p.Folders(startup.Absent)) > 0:
		return fmt.Errorf("the write-ahead journal has records of %s, which none of the given directories contains; "+
			"pass all log directories of the node in one command. If you have deleted those partition directories, "+
			"start the node instead, which sets their records aside", abbreviateList(p.Folders(startup.Absent)))
	}
	return nil
}

func warningsOf(p *startup.Plan) (list []Warning) {
	const checkDisk = "; check the disk and the kernel log"
	switch {
	case p.Damage == startup.Removed:
		list = append(list, journalRemovedWarning())
	case p.Damage == startup.Corrupt && p.Path == p.Run.Saved():
		list = append(list, Warning{Message: "the saved records are corrupt", Path: p.Path,
			Hint: "the broker cannot restore them" + checkDisk})
	case p.Damage == startup.Corrupt:
		list = append(list, Warning{Message: "the journal is corrupt", Path: p.Run.Kept(),
			Hint: "the broker replays the intact records, but acknowledged records may be lost" + checkDisk})
	case p.Corrected():
		list = append(list, Warning{Message: "corrected a flipped bit in the journal", Path: p.Path,
			Hint: "no records are lost" + checkDisk})
	}
	if clauses := describeWaiting(p); len(clauses) > 0 {
		list = append(list, Warning{Message: "the journal has records that cannot be replayed", Path: p.Run.List(),
			Hint: strings.Join(clauses, ", and ") + "; if you have moved or changed those partition directories, " +
				"stop the node, undo that, and create the empty file " + p.Run.Claim() + " in each; the node then " +
				"restores their last records from the kept journal"})
	}
	if p.Origin == startup.Orphaned && !p.OtherBroker && p.Fate != startup.Keep {
		hint := "no records are lost; exclude the journal directory from cleanup jobs, unless Apache Kafka removed " +
			"that directory"
		if len(p.Records) == 0 {
			hint = "no remaining hard link to the write-ahead journal contains records; if this file system does " +
				"not support hard links, the last acknowledged records may be lost"
		}
		list = append(list, Warning{Message: "the journal directory was removed while the node was down",
			Path: journal.Folder, Hint: hint})
	}
	return list
}

func journalRemovedWarning() Warning {
	return Warning{Message: "the journal was removed while the node was down", Path: journal.Link,
		Hint: "the last acknowledged records may be lost; exclude odradek-journal* from cleanup jobs"}
}

// abbreviateList lists the first few names, followed by the number of remaining ones.
func abbreviateList(names []string) string {
	const shown = 5
	if len(names) <= shown {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more partitions", strings.Join(names[:shown], ", "), len(names)-shown)
}
