package partition

// AwaitRole prevents the replica from acknowledging or committing records of earlier epochs until RoleRecorded is
// called.
func (p *Partition) AwaitRole() { p.awaitsRole = true }

// AwaitsRole reports whether the replica's current leader epoch is not yet recorded on its disk.
func (p *Partition) AwaitsRole() bool { return p.awaitsRole }

// RoleRecorded is called when the current leader epoch is recorded on disk. It ends the wait that AwaitRole started.
func (p *Partition) RoleRecorded(facts *Facts) {
	p.awaitsRole = false
	p.advance(facts)
}
