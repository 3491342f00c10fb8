package evidence

import "strings"

// ConsentFile is in the root of the metadata directory from the end of a recovery with --accept-data-loss until the
// next start without that flag.
const ConsentFile = "odradek-loss-accepted"

// ConflictFile is in the root of the metadata directory while the node's metadata log contradicts
// the cluster. Its first line is a Conflict; the rest explains it to the operator.
const ConflictFile = "odradek-metadata-conflict"

// Conflict describes how a node's metadata log differs from the cluster's.
type Conflict string

// The conflicts.
const (
	NoConflict Conflict = ""
	// Behind: the directory was restored or wiped. The node does not vote until it has caught up.
	Behind Conflict = "behind"
	// Forked: the node started from older metadata and appended records to it. The node can no longer start.
	Forked Conflict = "forked"
	// Diverged: the quorum's leader lacks records that this node has committed. The node does not follow that leader.
	Diverged Conflict = "diverged"
	// Discarded: the log was set aside, and the node has not copied the cluster's log yet.
	Discarded Conflict = "discarded"
)

// ParseConflict reads a conflict file. It treats an unknown first line as Behind.
func ParseConflict(text []byte) (c Conflict, explanation string) {
	first, rest, _ := strings.Cut(string(text), "\n")
	switch c = Conflict(strings.TrimSpace(first)); {
	case len(text) == 0 || c == Forked || c == Diverged || c == Discarded:
		return c, strings.TrimSpace(rest)
	}
	return Behind, strings.TrimSpace(rest)
}

// File returns the text of a conflict file.
func (c Conflict) File(explanation string) []byte {
	return []byte(string(c) + "\n" + explanation + "\n")
}

// DiscardedFile returns the text of the conflict file of a node that has set its metadata log aside.
func DiscardedFile() []byte {
	return Discarded.File("The node removes this file when it has copied the metadata.")
}
