package tcp

import (
	"sync"

	"odradek/core/contract"
)

// responder is a goroutine that encodes and writes the responses of some of the connections, so that the core does
// not wait for that work (design record 75). A connection always has the same responder. The requests in flight bound
// the length of its queue.
type responder struct {
	mu       sync.Mutex
	wake     sync.Cond
	queue    []pinnedReply
	active   bool // run has not returned
	stopping bool
}

// pinnedReply is a reply together with the pins that keep its segment files open.
type pinnedReply struct {
	reply contract.Reply
	pins  []Pin
}

func (s *Server) startResponders() {
	for i := range s.responders {
		r := &s.responders[i]
		r.mu.Lock()
		r.wake.L, r.active = &r.mu, true
		r.mu.Unlock()
		s.responding.Go(func() { r.run(s) })
	}
}

// stopResponders returns when the responders have released the pins of all replies in their queues.
func (s *Server) stopResponders() {
	for i := range s.responders {
		r := &s.responders[i]
		r.mu.Lock()
		r.stopping = true
		r.wake.Signal()
		r.mu.Unlock()
	}
	s.responding.Wait()
}

// post queues replies. If the responder is not running, the server has no connections, and post drops them.
func (r *responder) post(replies []pinnedReply) {
	r.mu.Lock()
	active := r.active
	if active {
		r.queue = append(r.queue, replies...)
	}
	r.mu.Unlock()
	if active {
		r.wake.Signal()
		return
	}
	for i := range replies {
		release(replies[i].pins)
	}
}

func (r *responder) run(s *Server) {
	var batch []pinnedReply
	var replies Replies
	for {
		r.mu.Lock()
		for len(r.queue) == 0 && !r.stopping {
			r.wake.Wait()
		}
		batch, r.queue = r.queue, batch[:0]
		r.active = len(batch) > 0
		r.mu.Unlock()
		if len(batch) == 0 {
			return
		}
		for i := range batch {
			replies.accept(s, &batch[i].reply, batch[i].pins)
		}
		clear(batch)
		replies.write()
	}
}

// bufferReply buffers a reply for the responder of its connection.
func (r *Replies) bufferReply(s *Server, reply *contract.Reply, pins []Pin) {
	if r.server != s {
		r.post()
		r.server, r.outgoing = s, make([][]pinnedReply, len(s.responders))
	}
	at := uint64(reply.Conn) % uint64(len(r.outgoing))
	r.outgoing[at] = append(r.outgoing[at], pinnedReply{*reply, pins})
}

// post passes the replies that bufferReply has buffered to their responders.
func (r *Replies) post() {
	for i, replies := range r.outgoing {
		if len(replies) > 0 {
			r.server.responders[i].post(replies)
			clear(replies)
			r.outgoing[i] = replies[:0]
		}
	}
}
