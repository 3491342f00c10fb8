package state

// Confirmations returns how many in-sync followers must confirm that they know of no later leader epoch, before a
// catch-up may rely on the leader's high watermark. A leader that is cut off during a planned leader change still
// responds, and would hide the writes of its successor.
//
// A successor comes from the ISR, and each of its writes reaches minISR replicas. So it suffices to ask either the
// whole ISR, or enough replicas to include one of any minISR.
func Confirmations(replicas, inSync, minISR int) int {
	return max(min(inSync-1, replicas-max(minISR, 1)), 0)
}
