package tcp

import "testing"

// countingSocket accepts every write and counts the bytes that come from files.
type countingSocket struct {
	socket
	inFiles int64
	writes  int
}

func (s *countingSocket) write(it item) (item, bool, error) {
	s.inFiles += it.n
	s.writes++
	return item{}, false, nil
}

// TestLargeFileResponsesAreNotSentInline checks that large responses are sent by the connection's goroutine. The
// goroutine that delivers a response may also run the core, and a large send must not block it.
func TestLargeFileResponsesAreNotSentInline(t *testing.T) {
	file := newTailedFile(t, make([]byte, inlineMax), 0) // all of it is in memory
	for _, want := range []struct{ extents, each, inline int64 }{
		{1, inlineMax - 1, inlineMax - 1},
		{3, inlineCopyMax + 1, 3 * (inlineCopyMax + 1)},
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

// A follower's usual response has a few new batches. Each further write would wake it for an incomplete response.
func TestSmallResponseFromTailsTakesOneWrite(t *testing.T) {
	file, out := newTailedFile(t, make([]byte, inlineMax), 0), &countingSocket{}
	c := &conn{s: &Server{cfg: Config{QueueMax: 1 << 20, UnreadMax: 1 << 20}}, socket: out, users: 1}
	items := []item{{b: []byte("header")}}
	for range 3 {
		file.pins.Add(1)
		items = append(items, item{n: inlineCopyMax, pin: tailedPin{f: file}}, item{b: []byte("tags")})
	}
	if failed := c.sendItems(items); failed != nil || out.writes != 1 {
		t.Errorf("the response takes %d writes, want 1; %v", out.writes, failed)
	}
}
