package local

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/oracle"
)

// histories tracks how up to date the history file of each log directory is. After a crash, the controller assumes that
// a directory is only as recent as its history file. If the file predates an ISR change, the controller waits for
// replicas that left the ISR long ago.
type histories struct {
	recorded []record.Offset // for each directory, the metadata offset that its history file records
	required record.Offset   // a lower bound for the offset of the latest snapshot or ISR change on this node
	failed   bool            // a directory has failed
}

func (h *histories) observe(s *oracle.Step) {
	if s.Event.Kind == contract.EvBoot {
		for _, dir := range s.Event.Boot.Dirs {
			h.recorded = append(h.recorded, evidence.ParseHistory(dir.History).MetadataEnd)
		}
	}
	if len(h.recorded) < 2 { // the metadata log already shows how recent its own directory is
		return
	}
	for i := range s.Effects.Stores {
		if store := &s.Effects.Stores[i]; store.Slot.Name == evidence.HistoryFile {
			h.recorded[store.Slot.Dir] = evidence.ParseHistory(store.Bytes).MetadataEnd
		} else if s.Image != nil && !store.Remove && strings.HasPrefix(store.Slot.Name, stream.MetadataName) &&
			strings.HasSuffix(store.Slot.Name, ".checkpoint") { // a restart cannot replay the changes below a snapshot
			h.required = s.Image.Offset() + 1
		}
	}
	h.failed = h.failed || len(s.Effects.Halts) > 0
	if s.Image != nil && s.Effects.Publish != nil && changesISR(s.Image, s.Effects.Publish, s.Node) {
		h.required = s.Image.Offset() + 1
	}
}

func changesISR(before, after *image.Image, node record.NodeID) bool {
	for was := range before.Topics() {
		is, ok := after.TopicByID(was.ID)
		for i := 0; ok && is != was && i < min(len(was.Partitions), len(is.Partitions)); i++ {
			old, now := was.Partitions[i], is.Partitions[i]
			if slices.Contains(old.Replicas, node) && slices.Contains(now.Replicas, node) &&
				!slices.Equal(old.Isr, now.Isr) {
				return true
			}
		}
	}
	return false
}

// overdueHistory describes a log directory whose history lacks an ISR change, or returns "".
func (c *Checker) overdueHistory() string {
	h := &c.histories
	for dir, recorded := range h.recorded {
		if stream.DirID(dir) != contract.MetadataDir && recorded < h.required && !h.failed {
			return fmt.Sprintf("the history of log directory %d on %s ends at metadata offset %d, before the ISR "+
				"change or snapshot at or after offset %d; ", dir, c.node.Name, recorded, h.required)
		}
	}
	return ""
}
