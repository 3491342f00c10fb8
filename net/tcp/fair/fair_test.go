package fair

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
)

func TestEachOwnerGetsHalfOfWhatIsLeft(t *testing.T) {
	s := NewSlots(16)
	var got []int
	for owner := range 6 {
		n := 0
		for s.TryAcquire(fmt.Sprint(owner)) {
			n++
		}
		got = append(got, n)
	}
	if want := []int{8, 4, 2, 1, 1, 0}; !slices.Equal(got, want) {
		t.Errorf("got %v slots, want %v", got, want)
	}
}

func TestWaitingOwnersTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, served := NewSlots(1), make(chan string, 10)
		s.TryAcquire("a")
		canceled, cancel := context.WithCancel(t.Context())
		for _, owner := range []string{"a", "a", "a", "gone", "b", "b", "c"} {
			go func() {
				ctx := t.Context()
				if owner == "gone" {
					ctx = canceled
				}
				if s.Acquire(ctx, owner) == nil {
					served <- owner
					s.Release(owner)
				}
			}()
			synctest.Wait()
		}
		cancel()
		synctest.Wait()
		s.Release("a")
		synctest.Wait()
		order := ""
		for len(served) > 0 {
			order += <-served
		}
		if order != "bcabaa" || len(s.owners)+len(s.waiting) > 0 || s.free != 1 {
			t.Errorf("served in the order %s, with %d owners and %d free slots left", order, len(s.owners), s.free)
		}
	})
}

func TestACacheEvictsFromTheLargestOwner(t *testing.T) {
	c := NewCache[int, bool](100)
	for key := range 10_000 {
		if c.Put(map[bool]string{true: "small", false: "large"}[key < 30], key, true, 1); c.used > 100 {
			t.Fatalf("the cache holds %d", c.used)
		}
	}
	if !c.Get(0) || !c.Get(29) || c.Get(30) || !c.Get(9999) || len(c.values) != c.used {
		t.Errorf("the cache has %v", c.values)
	}
}
