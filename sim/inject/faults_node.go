package inject

import (
	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
	"odradek/sim/simnet"
)

// armDisk has the next write or fsync in a directory fail.
func armDisk(n *cluster.Node, k scenario.FaultKind, dir string, small bool, keep Time) {
	n.Armed[k], n.FailIn, n.FailSmall, n.Keep = n.P != nil, dir, small, keep
}

// fill has the core hear that a directory is nearly full, and after a while that it is not.
func fill(n *cluster.Node, b *cluster.Strike) bool {
	if !n.Serving() {
		return false
	}
	dir := stream.DirID(b.Small % n.W.Opt.Dirs)
	n.Tell(cluster.Lane{Kind: contract.EvSpace},
		contract.Event{Kind: contract.EvSpace, Dir: dir, Free: cluster.FullAt + int64(b.Small)*30})
	relief := contract.Event{Kind: contract.EvSpace, Dir: dir, Free: 1 << 40}
	n.W.After(b.Size+Second, cluster.Event{Kind: cluster.EvCore, Who: n.ID, Life: n.Life, Core: &relief})
	return true
}

// limit gives the disk room for so many bytes more, for a while.
func limit(n *cluster.Node, room int64, d Time) {
	n.Disk.SetQuota(n.Disk.Used() + room)
	n.Met = false
	n.RoomAt = max(n.RoomAt, n.W.Now+d)
	n.W.After(d, cluster.Event{Kind: cluster.EvMend, Who: n.ID, N: cluster.MendQuota})
}

// runSkewed has the wall clock run too fast or too slow, in a million, for a while.
func runSkewed(n *cluster.Node, drift int64, d Time) {
	n.SettleDrift()
	n.Drift = drift
	n.DriftEnds = n.W.Now + d
	n.W.After(d, cluster.Event{Kind: cluster.EvMend, Who: n.ID, N: cluster.MendDrift})
}

// cutOff has nothing reach the node, or nothing its clients, for a while.
func cutOff(n *cluster.Node, clients bool, d Time) {
	side := simnet.Server
	if clients {
		side = simnet.Client
	}
	n.Shut[side] = max(n.Shut[side], n.W.Now+d)
	n.W.HoldUp()
}
