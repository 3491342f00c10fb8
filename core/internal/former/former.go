// Package former names the decisions that earlier releases made differently. The core keeps them only so that the
// flight recordings of those releases replay. The table is in behaviors.go, and CONTRIBUTING.md explains how to add a
// row.
package former

import "odradek/core/contract"

// Behavior is a decision of earlier releases. Its value is the revision of the last release that made it, so the
// behaviors of one release are equal, and a Set has either all or none of them.
type Behavior contract.Revision

// Set holds the former behaviors that a core follows. The zero value is empty, which selects the current behavior.
type Set struct {
	replays  bool              // the core replays a recording of an earlier revision
	recorded contract.Revision // the revision of that recording
}

// Of returns the former behaviors that the replay of a recording needs.
func Of(recorded contract.Revision) Set {
	if recorded >= contract.LatestRevision {
		return Set{}
	}
	return Set{replays: true, recorded: recorded}
}

// Has reports whether the core must follow a former behavior. It is false on every running node.
func (s Set) Has(b Behavior) bool { return s.replays && s.recorded <= contract.Revision(b) }
