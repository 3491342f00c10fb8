package local

import (
	"fmt"
	"strconv"

	"odradek/core/image"
	"odradek/core/stream"
	"odradek/sim/oracle"
)

// overdueSegment describes a segment that a leader keeps beyond local.retention.bytes, although the object store has
// its records. It returns "" if there is none.
func (c *Checker) overdueSegment(img *image.Image, core oracle.Core) string {
	for t := range img.Topics() {
		text, _ := img.ConfigValue(image.ResourceTopic, t.Name, "local.retention.bytes")
		enabled, _ := img.ConfigValue(image.ResourceTopic, t.Name, "remote.storage.enable")
		limit, err := strconv.ParseInt(text, 10, 64)
		if err != nil || limit < 0 || enabled != "true" || img.Restoring(t.ID) != nil {
			continue
		}
		for i := range int32(len(t.Partitions)) {
			pointer := img.TierPointer(t.ID, i)
			state, here := core.Look(stream.ID{Topic: t.ID, Partition: i})
			if !here || !state.Leading || state.Failed || !pointer.Tiered || pointer.Empty() {
				continue
			}
			dir := c.node.Disk.FolderOf(fmt.Sprint(t.Name, "-", i))
			names, _ := c.node.Disk.Names(dir) // S5 reports a missing directory
			files := oracle.LogFiles(dir, names)
			if len(files) < 2 {
				continue
			}
			first, _ := c.node.Disk.Peek(files[0]) // it was just listed
			if next := oracle.BaseOffset(files[1]); state.LogStart < next &&
				next <= min(pointer.End, state.HighWatermark) && state.Bytes-int64(len(first)) >= limit {
				return fmt.Sprintf("%s keeps the uploaded segment %s beyond local.retention.bytes; ", c.node.Name,
					files[0])
			}
		}
	}
	return ""
}
