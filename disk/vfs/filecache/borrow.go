package filecache

// Unsynced files can exceed the limits of their caches. They then borrow descriptors that are meant for connections.

// Borrowed returns the number of descriptors by which the caches together exceed their limits. It is 0 for a nil Group.
func (g *Group) Borrowed() int {
	if g == nil {
		return 0
	}
	excess := 0
	for _, fs := range g.caches {
		excess += int(fs.open.Load()) - fs.limits.Files
	}
	return max(excess, 0)
}

// BorrowUnless makes early syncs begin whenever descriptors are borrowed and exhausted returns true.
func (g *Group) BorrowUnless(exhausted func() bool) { g.exhausted.Store(&exhausted) }

func (g *Group) mustReturn() bool {
	exhausted := g.exhausted.Load()
	return exhausted != nil && g.Borrowed() > 0 && (*exhausted)()
}
