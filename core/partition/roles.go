package partition

// AwaitRole keeps the replica from confirming or committing records of earlier epochs until RoleRecorded is called.
func (p *Partition) AwaitRole() { p.awaitsRole = true }

// AwaitsRole reports whether the replica's current leader epoch is not yet recorded on its disk.
func (p *Partition) AwaitsRole() bool { return p.awaitsRole }

// RoleRecorded ends the wait of AwaitRole.
func (p *Partition) RoleRecorded(facts *Facts) {
	p.awaitsRole = false
	p.advance(facts)
}
