package inject

import (
	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
	"odradek/sim/simnet"
)

// armDisk makes the next write or fsync in a directory fail.
func armDisk(n *cluster.Node, k scenario.FaultKind, dir string, small bool, keep Time) {
	n.Armed[k], n.FailIn, n.FailSmall, n.Keep = n.P != nil, dir, small, keep
}

// reportDiskFull reports to the core that a directory is nearly full, and some time later that it has space again.
func reportDiskFull(n *cluster.Node, b *cluster.Strike, free int64) bool {
	if !n.Serving() {
		return false
	}
	dir := stream.DirID(b.Small % n.W.Opt.Dirs)
	n.Tell(cluster.Lane{Kind: contract.EvSpace},
		contract.Event{Kind: contract.EvSpace, Dir: dir, Free: free + int64(b.Small)*30})
	relief := contract.Event{Kind: contract.EvSpace, Dir: dir, Free: 1 << 40}
	n.W.After(b.Size+Second, cluster.Event{Kind: cluster.EvCore, Who: n.ID, Life: n.Life, Core: &relief})
	return true
}

// limitDiskSpace limits the disk to the given number of additional bytes for the duration d.
func limitDiskSpace(n *cluster.Node, freeBytes int64, d Time) {
	n.Disk.SetQuota(n.Disk.Used() + freeBytes)
	n.Met = false
	n.RoomAt = max(n.RoomAt, n.W.Now+d)
	n.W.After(d, cluster.Event{Kind: cluster.EvMend, Who: n.ID, N: cluster.MendQuota})
}

// skewClock makes the node's wall clock drift for the duration d. drift is in parts per million.
func skewClock(n *cluster.Node, drift int64, d Time) {
	n.SettleDrift()
	n.Drift = drift
	n.DriftEnds = n.W.Now + d
	n.W.After(d, cluster.Event{Kind: cluster.EvMend, Who: n.ID, N: cluster.MendDrift})
}

// blockOneWay blocks all traffic to the node, or else all traffic to its clients, for the duration d.
func blockOneWay(n *cluster.Node, clients bool, d Time) {
	side := simnet.Server
	if clients {
		side = simnet.Client
	}
	n.Shut[side] = max(n.Shut[side], n.W.Now+d)
	n.W.HoldUp()
}
