package tcp

import (
	"sync/atomic"
	"testing"
)

// A blocked write must block neither the goroutine that delivered the reply nor the connections of another responder.
func TestRespondersWriteInParallel(t *testing.T) {
	var writes atomic.Int64
	proceed := make(chan struct{})
	b, _ := start(t, Config{Responders: 2, BeforeWrite: func() {
		if writes.Add(1) == 1 {
			<-proceed
		}
	}}, 0)
	slow := dial(t, b.server)
	slow.send(1, metadata())
	eventually(t, "blocked write", func() bool { return writes.Load() == 1 })
	other := dial(t, b.server) // its ID is the next one, so it has the other responder
	other.send(1, metadata())
	_, _, err := other.receive(metadata())
	close(proceed)
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := slow.receive(metadata()); err != nil {
		t.Fatal(err)
	}
}
