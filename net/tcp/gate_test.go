package tcp

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// A gate serves both ends of its queue, and recovers the slot of a holder that does not return it.
func TestGateOrderAndLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := gate{free: 1}
		late, _ := g.enter(time.Second, nil, nil)
		var order []int
		var all sync.WaitGroup
		canceled := make(chan struct{})
		all.Go(func() { g.enter(time.Hour, canceled, nil) })
		for i := range 5 {
			all.Go(func() {
				leave, _ := g.enter(time.Hour, nil, nil)
				order = append(order, i)
				leave()
			})
			synctest.Wait()
		}
		close(canceled)
		all.Wait()
		late()
		if want := []int{4, 0, 3, 1, 2}; !slices.Equal(order, want) || g.free != 1 {
			t.Errorf("order %v with %d free slots, want %v with 1", order, g.free, want)
		}
	})
}
