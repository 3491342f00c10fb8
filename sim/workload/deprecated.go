package workload

// JudgeHistory is the former name of CheckHistory.
//
// Deprecated: Use CheckHistory.
func (w *Driver) JudgeHistory() { w.CheckHistory() }

// HealWays is the former name of HealNetwork.
//
// Deprecated: Use HealNetwork.
func (w *Driver) HealWays() { w.HealNetwork() }

// PartFromLeader is the former name of PartitionFromLeader.
//
// Deprecated: Use PartitionFromLeader.
func (w *Driver) PartFromLeader() { w.PartitionFromLeader() }

// Known is the former name of KnownAnomaly.
//
// Deprecated: Use KnownAnomaly.
type Known = KnownAnomaly
