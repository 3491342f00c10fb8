package tcp

import "testing"

// takesAll is a socket that counts the bytes of files that it is given.
type takesAll struct {
	socket
	inFiles int64
}

func (s *takesAll) write(it item) (item, bool, error) {
	s.inFiles += it.n
	return item{}, false, nil
}

// Whoever brings a reply may be running the core's Steps.
func TestMuchOfManyFilesIsNotSentByWhoBringsIt(t *testing.T) {
	for _, want := range []struct{ extents, each, atOnce int64 }{
		{1, inlineMax - 1, inlineMax - 1},
		{3, inlineMax / 4, 3 * inlineMax / 4},
		{1, inlineMax, 0},
		{3, inlineMax / 2, 0},
		{1000, sendfileMin, 0},
	} {
		out := &takesAll{}
		c := &conn{s: &Server{cfg: Config{QueueMax: 1 << 20, UnreadMax: 1 << 20}}, socket: out, users: 1}
		c.turn.L = &c.mu
		var items []item
		for range want.extents {
			items = append(items, item{b: []byte("head"), more: true}, item{n: want.each})
		}
		c.mu.Lock() // the connection's goroutine waits for it
		failed, atOnce := c.sendItems(items), out.inFiles
		c.mu.Unlock()
		if c.s.conns.Wait(); failed != nil || atOnce != want.atOnce || out.inFiles != want.extents*want.each {
			t.Errorf("%+v: %d bytes at once, %d in the end; %v", want, atOnce, out.inFiles, failed)
		}
	}
}
