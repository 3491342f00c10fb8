package state

// Confirmations returns how many in-sync followers must confirm that they know of no later leader epoch before the
// registry can trust the leader's high watermark.
//
// A leader that is partitioned from the cluster during a planned leader change still responds to requests, but it lacks
// the writes that the new leader has accepted. The new leader is elected from the ISR, and each of its writes reaches
// at least minISR replicas. It is therefore enough to ask either the whole ISR, or so many replicas that every set of
// minISR replicas contains one of them.
func Confirmations(replicas, inSync, minISR int) int {
	return max(min(inSync-1, replicas-max(minISR, 1)), 0)
}
