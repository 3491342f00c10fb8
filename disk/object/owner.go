package object

import "odradek/core/record"

// Owner is the content of the owner object.
type Owner struct{ Token record.UUID }

func (*Owner) kind() Kind      { return KindOwner }
func (o *Owner) code(c *coder) { c.fixed(o.Token[:]) }

// Conflict is the content of the conflict object, which matters only by its existence.
type Conflict struct{}

func (*Conflict) kind() Kind  { return KindConflict }
func (*Conflict) code(*coder) {}

// Fork is the content of a fork object, which matters only by its key.
type Fork struct{}

func (*Fork) kind() Kind  { return KindFork }
func (*Fork) code(*coder) {}

// Damage is the content of a damage object, which matters only by its key.
type Damage struct{}

func (*Damage) kind() Kind  { return KindDamage }
func (*Damage) code(*coder) {}
