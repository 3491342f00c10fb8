package explore

// Actor is a deterministic part of a case, such as a broker. It reacts to messages of type M.
type Actor[M any] interface {
	// Receive handles a message, which it must not modify, and returns the messages that the actor sends.
	Receive(m *M) []M
	// Key is equal for states that have the same future. It is usually a Hash.
	Key() uint64
}

// Component is one immutable state of an actor. Equal states have the same pointer.
//
// The real code cannot be copied, so a component builds a new actor and replays the messages that led to its state. It
// does so only once for each message. Most steps of a search therefore run no real code, and take a map lookup.
type Component[A Actor[M], M any] struct {
	Actor A // read only

	family   *family[A, M]
	previous *Component[A, M]
	received *M // the message that led here from the previous state
	next     map[*M]transition[A, M]
}

// family holds all known states of one actor.
type family[A Actor[M], M any] struct {
	build  func() A
	states map[uint64]*Component[A, M]
}

type transition[A Actor[M], M any] struct {
	to   *Component[A, M]
	sent []*M
}

// NewComponent returns the first state of an actor. The function build must return an equal actor each time.
func NewComponent[A Actor[M], M any](build func() A) *Component[A, M] {
	c := &Component[A, M]{Actor: build()}
	c.family = &family[A, M]{build: build, states: map[uint64]*Component[A, M]{c.Actor.Key(): c}}
	return c
}

// Receive returns the state after an interned message, and the interned messages that the actor sends.
func (c *Component[A, M]) Receive(m *M) (*Component[A, M], []*M) {
	t, known := c.next[m]
	if known {
		return t.to, t.sent
	}
	actor := c.rebuild()
	for _, sent := range actor.Receive(m) {
		t.sent = append(t.sent, Intern(sent))
	}
	key := actor.Key()
	if t.to = c.family.states[key]; t.to == nil {
		t.to = &Component[A, M]{Actor: actor, family: c.family, previous: c, received: m}
		c.family.states[key] = t.to
	}
	if c.next == nil {
		c.next = map[*M]transition[A, M]{}
	}
	c.next[m] = t
	return t.to, t.sent
}

func (c *Component[A, M]) rebuild() A {
	if c.previous == nil {
		return c.family.build()
	}
	actor := c.previous.rebuild()
	actor.Receive(c.received)
	return actor
}
