package cluster

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
)

// FinalDamage describes the destructive faults at the end of a run, after which a node is allowed to fail at startup or
// to keep a partition offline. It holds the node's earlier state, the damage and the outcome.
type FinalDamage struct {
	Topics  map[string]record.UUID
	Cluster string
	InDir   map[stream.ID]stream.DirID
	Rotten  bool // the metadata log was corrupted
	// Above is set if the corruption is above the recovery point. There it can look like an interrupted write, which
	// recovery truncates.
	Above   bool
	Unread  bool     // the corruption is below a snapshot, where recovery does not read
	Spoiled []string // other files that were corrupted
	Wiped   []bool   // for each log directory, whether it was wiped
	Halted  string   // why the node did not start
	Before  stateBefore
}

// mayFail reports whether the damage justifies a failed startup or an offline partition.
func (r *FinalDamage) mayFail() bool {
	return r != nil && (r.Rotten || r.Wiped[0] || len(r.Spoiled) > 0)
}

// recordHalt records that the node does not start. It returns false if the damage does not justify that.
func (r *FinalDamage) recordHalt(why string) bool {
	if !r.mayFail() {
		return false
	}
	r.Halted = why
	return true
}

// LacksName reports whether the node may be unable to identify a partition's directory. That is the case if its
// partition.metadata is corrupt, or if the corrupt line of StreamsFile may be the one that recorded the deletion of
// an earlier topic of that name.
func (r *FinalDamage) LacksName(topic string, partition int32) bool {
	return slices.ContainsFunc(r.Spoiled, func(file string) bool {
		return path.Base(file) == formats.StreamsFile && topic == ChurnTopic ||
			strings.HasSuffix("/"+file, fmt.Sprintf("/%s-%d/partition.metadata", topic, partition))
	})
}

// stateBefore is what the node stored before the final faults. If the node still starts, all of it must survive: the
// committed metadata, and the files of every partition, including one that the node cannot serve.
type stateBefore struct {
	Image *image.Image        // nil if a metadata change was in progress
	Logs  map[string][]string // by partition directory
}
