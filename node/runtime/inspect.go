package runtime

import (
	"context"
	"errors"
	"slices"
	"time"

	"odradek/core"
	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/controller/demotion"
	"odradek/core/image"
	"odradek/disk/segment"
	"odradek/disk/store"
	"odradek/internal/base/trouble"
	"odradek/net/tcp"
	"odradek/node/runtime/objects"
)

// inspectedPerTurn bounds what one turn looks at: requests go on meanwhile.
const inspectedPerTurn = 256

// groupsPerTurn bounds how many groups or transactional ids one turn counts, which is quicker.
const groupsPerTurn = 4096

// inspection is a look at all replicas, then at all groups and transactional ids, under way.
type inspection struct {
	at       core.Place
	counting bool // the replicas are all looked at
	groups   core.ShardPlace
	counted  bool // the groups are all counted
	txns     core.ShardPlace
	tallied  bool   // the transactional IDs are all counted
	shares   uint64 // position among the share partitions
	out      Look
	done     chan Look
}

// Look is what a look at the core finds. A replica that comes or goes meanwhile may be missing or there twice.
type Look struct {
	Partitions []core.PartitionState
	Quorum     core.QuorumState
	ISR        core.ISRChanges
	Upkeep     core.Upkeep
	Groups     core.GroupsState

	Transactions core.TransactionsState

	ShareStats        core.ShareStats
	ShareCoordinators core.ShareCoordinatorState
	SharePartitions   []core.SharePartitionState

	Objects *objects.Traffic // nil without tier.url
	Tier    core.TierStats

	BackupIntervalMs int64 // backup.interval.ms

	LongestStep time.Duration    // of the last one to two minutes
	Demotion    *demotion.Status // nil until the node has joined the cluster
	Healing     *trouble.Healing // nil if self-healing is off

	SyncTimes map[string]store.SyncTimes // by the path of the log directory

	Journals     map[string]segment.JournalStats // by the path of the log directory
	KeptJournals int
}

// Inspect looks at each replica, in slices of turns.
func (n *Node) Inspect(ctx context.Context) (Look, error) {
	i := &inspection{done: make(chan Look, 1)}
	select {
	case n.inspections <- i:
	case <-n.ended:
		return Look{}, errEnded
	case <-ctx.Done():
		return Look{}, ctx.Err()
	}
	n.timeUp() // a turn
	select {
	case out := <-i.done:
		out.Healing = n.healingStatus()
		out.SyncTimes = map[string]store.SyncTimes{}
		kept, _ := n.doubtTroubles()
		out.Journals, out.KeptJournals = map[string]segment.JournalStats{}, len(kept)
		for dir, stats := range n.store.JournalStats() {
			out.Journals[n.dirs[dir].path] = stats
		}
		for dir, times := range n.store.SyncTimes() {
			out.SyncTimes[n.dirs[dir].path] = times
		}
		return out, nil
	case <-n.ended:
		return Look{}, errEnded
	case <-ctx.Done():
		return Look{}, ctx.Err()
	}
}

var errEnded = errors.New("the node has stopped")

// inspect carries an inspection on, at the end of a turn.
func (n *Node) inspect() {
	if n.inspecting == nil {
		select {
		case n.inspecting = <-n.inspections:
		default:
			return
		}
	}
	i, more := n.inspecting, false
	if !i.counting {
		i.out.Partitions, i.at, more = n.core.Inspect(i.at, inspectedPerTurn, i.out.Partitions)
		i.counting = !more
	}
	if i.counting && !i.counted {
		i.groups, more = n.core.InspectGroups(i.groups, groupsPerTurn, &i.out.Groups)
		i.counted = !more
	}
	if i.counted && !i.tallied {
		i.txns, more = n.core.InspectTransactions(i.txns, groupsPerTurn, &i.out.Transactions)
		i.tallied = !more
	}
	if i.tallied {
		i.out.SharePartitions, i.shares = n.core.InspectShares(i.shares, inspectedPerTurn, i.out.SharePartitions)
		i.out.ShareStats, more = n.core.ShareStats(), i.shares != 0
	}
	if !more {
		i.out.Quorum, i.out.ISR, i.out.Upkeep = n.core.Quorum(), n.core.ISRChanges(), n.core.Upkeep()
		i.out.ShareCoordinators = n.core.InspectShareCoordinators()
		i.out.Objects, i.out.Tier = n.objectTraffic(), n.core.TierStats()
		i.out.BackupIntervalMs = n.cfg.Tier.BackupIntervalMs
		i.out.LongestStep = n.stepTimes.longest()
		i.out.Demotion = n.core.Demotion()
		i.done <- i.out
		n.inspecting = nil
	}
	if more || len(n.inspections) > 0 {
		n.mailbox.put([]contract.Event{{Kind: contract.EvTimeout}}) // this goroutine attends: the rest is done in turns to come
	}
}

// Image returns the published metadata.
func (n *Node) Image() *image.Image { return n.image.Load() }

// StartedEmpty reports whether the node had no metadata when it started, so that its disk was not restored.
func (n *Node) StartedEmpty() bool { return n.startedEmpty }

// Connections returns how many connections are open, by the name of their listener.
func (n *Node) Connections() map[string]int { return n.server.Connections() }

// Refusals counts the logins and TLS handshakes that were refused, and the requests of which ACLs refused something.
func (n *Node) Refusals() (logins, requests int64) { return n.server.Refusals() }

// Latencies returns how long requests took, by API.
func (n *Node) Latencies() map[api.Key]tcp.LatencyCounts { return n.server.Latencies() }

// Space is what is free and what there is in one log directory, in bytes.
type Space struct {
	Path        string
	Free, Total int64
}

// OfflineDirs returns the paths of the log directories that are given up: at the start, or since.
func (n *Node) OfflineDirs() []string {
	if later := n.health.failedDirs.Load(); later != nil {
		return append(slices.Clone(n.absent), *later...)
	}
	return n.absent
}

// Spaces looks at the log directories that stand. One whose file system does not answer is left out.
func (n *Node) Spaces() (out []Space) {
	for _, d := range n.dirs {
		free, err := d.fs.Free()
		total, err2 := d.fs.Total()
		if err == nil && err2 == nil {
			out = append(out, Space{d.path, free, total})
		}
	}
	return out
}
