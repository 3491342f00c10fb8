package explore

import "slices"

// Network holds the interned messages in transit. It normally delivers them at once and in order. At the cost of one
// fault, it delays a message, or delivers it and delays a copy. A delayed message can arrive at any later step, or
// never. A bound on faults lets a search reach the end of a long exchange, which a bound on steps would not.
type Network[M any] struct {
	// Faults is the number of faults that may still occur. A case also subtracts its own faults, such as crashes.
	Faults int

	queue   [16]*M
	delayed [6]*M
}

// Send adds messages to the queue.
func (n *Network[M]) Send(messages ...*M) {
	for _, m := range messages {
		push(n.queue[:], m)
	}
}

// Idle reports whether all messages in transit are delayed.
func (n *Network[M]) Idle() bool { return n.queue[0] == nil }

// Flush delivers messages until the network is idle.
func (n *Network[M]) Flush(deliver func(*M)) {
	for count := 0; !n.Idle(); count++ {
		if count == 1000 {
			panic("the exchange of messages does not end")
		}
		deliver(remove(n.queue[:], 0))
	}
}

// Release moves the delayed messages to the queue.
func (n *Network[M]) Release() {
	for n.delayed[0] != nil {
		n.Send(remove(n.delayed[:], 0))
	}
}

// Deliveries offers every step of the network that a state contains. The function deliver handles a message that
// arrives.
func Deliveries[S, M any](s S, step Step[S], network func(*S) *Network[M], deliver func(*S, *M)) {
	n := network(&s)
	for i, m := range n.delayed {
		if m != nil {
			step(func(s *S) { deliver(s, remove(network(s).delayed[:], i)) }, "late:", m)
		}
	}
	m := n.queue[0]
	if m == nil {
		return
	}
	step(func(s *S) { deliver(s, remove(network(s).queue[:], 0)) }, m)
	if n.Faults > 0 {
		step(func(s *S) { network(s).delayFirst() }, "delayed:", m)
		step(func(s *S) { network(s).delayFirst(); deliver(s, m) }, "repeated later:", m)
	}
}

func (n *Network[M]) delayFirst() {
	n.Faults--
	push(n.delayed[:], remove(n.queue[:], 0))
}

func push[M any](list []*M, m *M) {
	free := slices.Index(list, nil)
	if free < 0 {
		panic("too many messages are in transit")
	}
	list[free] = m
}

func remove[M any](list []*M, i int) *M {
	m := list[i]
	copy(list[i:], list[i+1:])
	list[len(list)-1] = nil
	return m
}
