package quorum

// Yield makes a leader that cannot write its log resign in favor of the other voters. Unlike a stopped node, this node
// can be elected again, but only after it has been able to write its own vote to disk.
func (q *Quorum) Yield(now int64, f *Facts) {
	if q.role == Leader && !q.Alone() {
		q.handOver(now, f)
	}
}
