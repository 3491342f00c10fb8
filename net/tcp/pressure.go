package tcp

import (
	"fmt"
	"time"
)

const (
	// stallAfter is how long a frame may take to come while others wait for memory. An honest client on a slow line may need longer; it will try again.
	stallAfter = 10 * time.Second
	// lookEvery is how often the server looks for stalled frames while connections wait for memory.
	lookEvery = time.Second
)

// account charges the memory of a frame that has begun and does not come from the pool, and notes since when it is coming. taken says that one has come whole: whoever
// sends one behind the other does not stall, though something of the next is always there.
func (c *conn) account(taken bool, now time.Time) {
	if held := int64(c.in.Held()); held != c.partial {
		c.frames.charge(held - c.partial)
		c.partial = held
	}
	claimed := int64(c.in.Claimed())
	if claimed == 0 {
		c.coming.Store(0)
	} else if taken || c.coming.Load() == 0 {
		c.claimed.Store(claimed)
		c.coming.Store(clock(now))
	}
}

// relieve is called while connections wait for memory: it closes those whose frames have been coming for too long. A few peers that send most of a large
// request and then nothing would else keep everybody out for as long as they may idle.
func (s *Server) relieve() {
	now := time.Now()
	s.each(func(c *conn) {
		began := c.coming.Load()
		if began == 0 {
			return
		}
		if c.inside { // a node's request stalls only when its bytes stop
			began = max(began, c.heard.Load())
		}
		if since := time.Duration(clock(now) - began); since > s.stallAfter {
			c.close(fault{kindMemory, fmt.Sprintf("a request of %d bytes is still incomplete after %s, while other "+
				"requests are waiting for memory", c.claimed.Load(), since.Round(time.Second)),
				"find out why the client sends slowly, or raise queued.max.request.bytes"})
		}
	})
}
