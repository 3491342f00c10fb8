package object

import "odradek/core/record"

// Owner is the content of the owner object.
type Owner struct{ Token record.UUID }

func (*Owner) kind() Kind      { return KindOwner }
func (o *Owner) code(c *coder) { c.fixed(o.Token[:]) }

// Conflict is the empty content of the conflict object. Only the existence of that object is significant.
type Conflict struct{}

func (*Conflict) kind() Kind  { return KindConflict }
func (*Conflict) code(*coder) {}

// Fork is the empty content of a fork marker. All information is in the object's key.
type Fork struct{}

func (*Fork) kind() Kind  { return KindFork }
func (*Fork) code(*coder) {}

// Damage is the empty content of a damage marker. All information is in the object's key.
type Damage struct{}

func (*Damage) kind() Kind  { return KindDamage }
func (*Damage) code(*coder) {}
