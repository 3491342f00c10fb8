package cluster

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment"
)

// Refusal is what is known of the node before the last faults, and what became of it.
type Refusal struct {
	Topics  map[string]record.UUID
	Cluster string
	InDir   map[stream.ID]stream.DirID
	Rotten  bool // the metadata log
	// that where no recovery point says that it was durable: there rot can look like what an interrupted
	// write leaves, and is cut
	Above   bool
	Unread  bool     // that where a snapshot stands for the log: no start reads it
	Spoiled []string // other files
	Wiped   []bool   // by directory
	Halted  string   // why the node did not start
	Before  heldBefore
}

// mayRefuse reports whether the node has a reason not to serve something.
func (r *Refusal) mayRefuse() bool { return r != nil && (r.Rotten || r.Wiped[0] || len(r.Spoiled) > 0) }

// refuses takes note that the node does not start; false if it has no reason.
func (r *Refusal) refuses(why string) bool {
	if !r.mayRefuse() {
		return false
	}
	r.Halted = why
	return true
}

// LacksName reports whether the file is damaged that says which partition a folder holds; or the line of the
// list may be that struck a deleted one out.
func (r *Refusal) LacksName(topic string, partition int32) bool {
	return slices.ContainsFunc(r.Spoiled, func(file string) bool {
		return path.Base(file) == segment.StreamsFile && topic == ChurnTopic ||
			strings.HasSuffix("/"+file, fmt.Sprintf("/%s-%d/partition.metadata", topic, partition))
	})
}

// heldBefore is what the node held when the last faults struck. Where they do not stop its start, all of it
// is there afterwards: metadata that was settled, and the files
// of every partition, of one that cannot be served, too.
type heldBefore struct {
	Image *image.Image        // nil: a change of it was under way
	Logs  map[string][]string // by folder
}
