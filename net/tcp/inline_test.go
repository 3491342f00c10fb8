package tcp

import "testing"

// countingSocket accepts every write and counts the bytes that come from files.
type countingSocket struct {
	socket
	inFiles int64
}

func (s *countingSocket) write(it item) (item, bool, error) {
	s.inFiles += it.n
	return item{}, false, nil
}

// TestLargeFileResponsesAreNotSentInline checks that large responses are sent by the connection's goroutine. The
// goroutine that delivers a response may also run the core, and a large send must not block it.
func TestLargeFileResponsesAreNotSentInline(t *testing.T) {
	file := newTailedFile(t, make([]byte, inlineMax), 0) // all of it is in memory
	for _, want := range []struct{ extents, each, inline int64 }{
		{1, inlineMax - 1, inlineMax - 1},
		{3, inlineMax / 4, 3 * inlineMax / 4},
		{1, inlineMax, 0},
		{3, inlineMax / 2, 0},
		{1000, sendfileMin, 0},
	} {
		out := &countingSocket{}
		c := &conn{s: &Server{cfg: Config{QueueMax: 1 << 20, UnreadMax: 1 << 20}}, socket: out, users: 1}
		c.turn.L = &c.mu
		var items []item
		for range want.extents {
			file.pins.Add(1)
			items = append(items, item{b: []byte("head"), more: true}, item{n: want.each, pin: tailedPin{f: file}})
		}
		c.mu.Lock() // The connection's goroutine waits for this lock.
		failed, inline := c.sendItems(items), out.inFiles
		c.mu.Unlock()
		if c.s.conns.Wait(); failed != nil || inline != want.inline || out.inFiles != want.extents*want.each {
			t.Errorf("%+v: %d bytes sent inline, %d in total; %v", want, inline, out.inFiles, failed)
		}
	}
}
