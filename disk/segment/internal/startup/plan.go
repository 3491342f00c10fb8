package startup

import (
	"slices"

	"odradek/core/record"
)

// Action is what a start does with the entries of one partition.
type Action int8

// The actions.
const (
	Skip    Action = iota // the entries are applied, obsolete or unusable, or there are none
	Restore               // write them to the segment, which may have to be created
	Wait                  // keep them for a later start
	Claim                 // wait, and give the directory the claim by which that start recognizes it
)

// Waits reports whether the partition still depends on the journal afterwards.
func (a Action) Waits() bool { return a == Wait || a == Claim }

// Reason explains an action. It completes a sentence after "because".
type Reason string

// The reasons.
const (
	NeedsEntries   Reason = "its segment may lack them"
	SegmentMissing Reason = "its segment file is missing"
	HasEntries     Reason = "its segments have all its records"
	Deleted        Reason = "the node has deleted it"
	Absent         Reason = "no online log directory contains it"
	Unidentified   Reason = "its partition.metadata names another topic"
	Unrecognized   Reason = "its directory has no marker of this journal"
	Overwritten    Reason = "it has newer records in their place"
	MayBeTruncated Reason = "another broker may have truncated it"
	EntriesLost    Reason = "the kept journal is missing or corrupt"
)

// Step is the decision about one partition.
type Step struct {
	*Partition
	Action Action
	Reason Reason
	Copy   *Copy // the directory that the action concerns, or nil
}

// Floor returns the offset below which recovery must mark missing records as lost, so that their offsets are not used
// again. It is 0 if the entries themselves show the end of the log.
func (p *Plan) Floor(s Step) record.Offset {
	if s.Action.Waits() || s.Copy == nil || s.Copy.Segment == Closed || p.Origin != Current && s.Copy.Mark != Marked {
		return 0
	}
	return s.LostTo
}

// DurableEnd returns the position below which each byte of a restored segment was either synced or is in an entry
// (design record 37). It is 0 if entries may be missing, or if another process may have written the file.
func (p *Plan) DurableEnd(s Step) int64 {
	if s.Action != Restore || p.Origin != Current || p.Damage != Intact || s.Copy.Dir != 0 {
		return 0
	}
	return s.End
}

// Fate is what a start does with a journal.
type Fate int8

// The fates.
const (
	Delete   Fate = iota // all entries are known to be applied or obsolete
	KeepList             // likewise, but the list must show a returning partition that it needs no entries
	Keep                 // keep it whole, try again at each start, and fail the health check
	Refuse               // change nothing, and do not start: only the operator knows whether another broker has run
)

// Plan is what a start does with one journal.
type Plan struct {
	*Journal
	Steps  []Step
	Fate   Fate
	Damage Damage // that of the journal, unless only the steps reveal it
}

// Decide returns the plan for a journal.
func Decide(j *Journal) Plan {
	p := Plan{Journal: j, Damage: j.Damage}
	for i := range j.Partitions {
		s := j.decide(&j.Partitions[i])
		p.Steps = append(p.Steps, s)
		if p.Damage == Intact && s.Action == Restore && (s.Copy.HasGap || s.Bytes != s.Owed) {
			p.Damage = Insufficient
		}
		if s.Action.Waits() && s.Owed > 0 {
			p.Fate = Keep
		} else if s.Action.Waits() {
			p.Fate = max(p.Fate, KeepList)
		}
	}
	if p.Damage != Intact {
		p.Fate = Keep
	}
	if len(p.Folders(MayBeTruncated)) > 0 && len(p.Folders(Overwritten)) == 0 && !j.OtherBroker {
		p.Fate = Refuse
	}
	return p
}

// Folders returns the partitions that have entries, and whose steps have the given reason.
func (p *Plan) Folders(reason Reason) (folders []string) {
	for _, s := range p.Steps {
		if s.Reason == reason && s.Owed > 0 {
			folders = append(folders, s.Folder)
		}
	}
	return folders
}

func (j *Journal) decide(p *Partition) Step {
	// The end of such a log is unknown, so only an operator's claim restores what remains.
	isClaimed := func(c Copy) bool { return c.Mark == Claimed }
	if p.Bytes != p.Owed && (p.Bytes == 0 || !slices.ContainsFunc(p.Copies, isClaimed)) {
		return Step{p, Wait, EntriesLost, nil}
	}
	if i := slices.IndexFunc(p.Copies, func(c Copy) bool { return j.belongsTo(p, c) }); i >= 0 {
		action, reason := j.actionFor(p, p.Copies[i])
		return Step{p, action, reason, &p.Copies[i]}
	}
	switch {
	case p.Listing == Unlisted && (j.Origin != Kept || p.Owed == 0):
		return Step{p, Skip, Deleted, nil}
	case len(p.Copies) == 0:
		return Step{p, Wait, Absent, nil}
	}
	switch c := &p.Copies[0]; {
	case c.Identity == OtherTopic && j.Origin == Current && c.Dir == 0 && c.Mark == Unmarked:
		return Step{p, Claim, Unidentified, c}
	case c.Identity == OtherTopic:
		return Step{p, Wait, Unidentified, c}
	case c.Content == Diverged:
		return Step{p, Wait, Overwritten, c}
	case c.Identity == SameTopic && j.Origin == Kept:
		return Step{p, Wait, Unrecognized, c}
	}
	return Step{p, Wait, Absent, nil}
}

// belongsTo reports whether a directory is the one for which the entries were written, or is as good as that one.
func (j *Journal) belongsTo(p *Partition, c Copy) bool {
	isListedHere := c.Dir == 0 && p.Listing == Listed
	switch {
	case j.Origin == Kept: // the node may have created the partition again
		return c.Identity == SameTopic &&
			(c.Mark == Marked || c.Mark == Claimed || p.Owed == 0 || c.Content == Complete)
	case c.Mark == MarkedByOther && len(j.Marks) > 0:
		return false
	case c.Mark == Marked && isListedHere:
		return true
	case c.Segment == Missing && p.Owed > 0:
		return false
	}
	return c.Identity == SameTopic || c.Identity == NoTopic && isListedHere
}

func (j *Journal) actionFor(p *Partition, c Copy) (Action, Reason) {
	switch {
	case p.Owed == 0 || c.Segment == Closed:
		return Skip, HasEntries
	case c.Content == Diverged:
		return Wait, Overwritten
	case j.Origin == Orphaned && c.Content != Complete:
		return Wait, MayBeTruncated
	case c.Segment == Missing && p.End == 0 && j.Damage != Intact: // the name of the segment may be corrupt
		return Skip, SegmentMissing
	case c.Segment == Missing:
		return Restore, SegmentMissing
	}
	return Restore, NeedsEntries // a complete segment may have them only in the page cache
}
