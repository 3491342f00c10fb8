package shards

import (
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/logdir"
	"odradek/core/share/sharecoordinator"
)

// shareKind stores the delivery state of share groups.
var shareKind = coordinatorKind{
	newMachine: func(h *Host) coordinator.Machine {
		c := &h.Config.Shares
		return sharecoordinator.New(sharecoordinator.Config{Limits: h.Config.Limits,
			UpdatesPerSnapshot: c.UpdatesPerSnapshot,
			ColdSnapshotMs:     c.ColdSnapshotMs, PruneMs: c.PruneMs})
	},
	example:   &sharecoordinator.Shard{},
	diskFloor: logdir.GroupFloor,

	ownerLogKey: "group",
	waiting:     "share coordinator requests",
	damaged:     contract.NoteShareStateDamaged,
	lost:        "acknowledgements in the corrupt range are lost, so share groups may receive records again",
	unreadable:  contract.NoteShareStateUnreadable,
	unserved:    "the share partitions stored in this partition are unavailable",
	notCreated:  contract.NoteNoShareGroups,
	noService:   "share groups are unavailable",

	watchesTopics: true,
	commitMs:      func(n *config.Node) int64 { return n.Shares.WriteTimeoutMs },
	onEnd:         func(h *Host, s *Shard) { h.endedShareWrites += shareWrites(s) },
	owner: func(key string) string {
		group, _, _, _ := coordinator.ParseShareKey(key)
		return group
	},
}

// ShareStateWrites returns the number of records that the share coordinators have written since the node started.
func (h *Host) ShareStateWrites() int64 {
	n := h.endedShareWrites
	for _, s := range h.Shards(config.ShareCoordinator) {
		n += shareWrites(s)
	}
	return n
}

func shareWrites(s *Shard) int64 { return s.Machine.(*sharecoordinator.Shard).Totals().Writes }
