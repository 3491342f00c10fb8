package partition

// DeferWrite is called for an append that is synced. It reports whether the disk may keep the batch in memory instead
// of writing it to its file, and whether nothing needs the batch before it is durable.
//
// A process crash loses such a batch, so it counts only when it is durable, even if the topic stops using fsync first.
func (p *Partition) DeferWrite() (deferrable, silent bool) {
	if !p.Settings.Durable() {
		return false, false
	}
	p.deferredEnd = p.Ends.Log
	return true, p.leading && len(p.followers) == 0
}

func (p *Partition) hasDeferredWrite() bool { return p.Ends.Durable < p.deferredEnd }
