package share

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"odradek/core/errcode"
	"odradek/core/stream"
)

// take acquires records from a log whose batches have the given size.
func take(p *Partition, t Take, r *Rules, batch int64) []Delivery {
	for from, ok := p.Next(&t, r); ok; from, ok = p.Next(&t, r) {
		next := from + 1
		for int64(next)%batch != 0 {
			next++
		}
		p.Acquire(&t, next, 1, r, 1)
	}
	return t.Deliveries
}

func TestAcquireModes(t *testing.T) {
	for want, request := range map[string]Take{
		"[{{0 30} 1}]":                         {MaxRecords: 25, BatchSize: 500},
		"[{{0 25} 1}]":                         {MaxRecords: 25, BatchSize: 5, Strict: true},
		"[{{0 20} 1} {{20 40} 1} {{40 50} 1}]": {MaxRecords: 500, BatchSize: 15},
		"[{{0 45} 1}]":                         {MaxRecords: 500, Strict: true},
	} {
		if got := fmt.Sprint(take(New(0), request, &Rules{Lock: 9, DeliveryLimit: 5, Window: 45}, 10)); got != want {
			t.Errorf("%+v acquires %s, want %s", request, got, want)
		}
	}
}

func TestHugeBatchIsAcquiredInParts(t *testing.T) {
	p, r := New(0), &Rules{Lock: 9, DeliveryLimit: 5, Window: 10_000}
	for _, want := range []string{"[{{0 8192} 1}]", "[{{8192 16384} 1}]", "[]"} {
		if got := fmt.Sprint(take(p, Take{MaxRecords: 1 << 30}, r, 1_000_000)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestTooManyAcksAreRejected(t *testing.T) {
	types := slices.Repeat([]int8{1, 2}, MaxAcks)
	for n, want := range map[int]bool{MaxAcks: true, MaxAcks + 1: false} {
		if _, ok := AppendAcks(nil, 1, int64(n), types[:n], false); ok != want {
			t.Errorf("%d ranges are valid: %t, want %t", n, ok, want)
		}
	}
}

func TestPoisonRecordIsIsolated(t *testing.T) {
	p, r := New(0), &Rules{Lock: 9, DeliveryLimit: 10, Window: 512}
	var sizes []int64
	for p.Start() == 0 {
		sizes = append(sizes, take(p, Take{Member: "a", MaxRecords: 512, BatchSize: 512}, r, 64)[0].Len())
		p.ReleaseMember("a", r)
		p.BeginWrite()
		p.Committed(r, 1)
	}
	if got, want := fmt.Sprint(sizes, p.Start()), "[512 512 512 512 512 256 128 64 32 1] 1"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// Whatever a request contains, it changes only records that the member holds.
func FuzzAcknowledge(f *testing.F) {
	f.Add(int64(0), int64(2), int64(3), int64(9), []byte{1, 2, 2})
	f.Add(int64(0), int64(2), int64(2), int64(9), []byte{1})
	f.Add(int64(-1), int64(4), int64(5), int64(math.MaxInt64), []byte{4})
	f.Add(int64(0), int64(1), int64(9), int64(10), []byte{3, 0})
	f.Fuzz(func(t *testing.T, first, last, first2, last2 int64, raw []byte) {
		p, r := New(0), &Rules{Lock: 9, DeliveryLimit: 5, Window: 100, Renew: true}
		take(p, Take{Member: "a", MaxRecords: 10}, r, 10)
		take(p, Take{Member: "b", MaxRecords: 10}, r, 10)
		var types []int8
		for _, b := range raw {
			types = append(types, int8(b))
		}
		acks, ok := AppendAcks(nil, first, last, types, true)
		acks, ok2 := AppendAcks(acks, first2, last2, []int8{1}, true)
		if !ok || !ok2 {
			return
		}
		_, err := p.Acknowledge("a", acks, r, 1)
		for _, b := range p.BeginWrite().Batches {
			if err.Code != errcode.None || b.First < 0 || b.Next > 10 {
				t.Errorf("%v (%v) writes %v", acks, err, b)
			}
		}
	})
}

func FuzzDetails(f *testing.F) {
	f.Add((&Details{Acquired: 3, OldestHolder: "a", WindowFull: true, DeadLetterError: "why"}).Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		if d, err := ParseDetails(b); err == nil {
			if again, err := ParseDetails(d.Append(nil)); err != nil || again != d {
				t.Errorf("%+v becomes %+v, %v", d, again, err)
			}
		}
	})
}

func TestSessionMovesAndWraps(t *testing.T) {
	var c Sessions
	key := SessionKey{"g", "a"}
	s, _ := c.Open(key, 1, 1)
	c.Update(s, []stream.ID{{Partition: 2}, {Partition: 1}, {Partition: 2}, {}}, []stream.ID{{Partition: 1}})
	if _, parts := c.Len(); parts != 2 || s.Parts[1].ID.Partition != 2 {
		t.Errorf("the session has %v, want partitions 0 and 2", s.Parts)
	}
	if s, _ = c.Open(key, 2, 1); s == nil || len(c.OfConn(1)) != 0 || len(c.OfConn(2)) != 1 || len(s.Parts) != 0 {
		t.Fatal("opening the session again did not empty it and move it to the new connection")
	}
	s.epoch = math.MaxInt32
	for _, epoch := range []int32{math.MaxInt32, 1, CloseEpoch} {
		if _, code := c.Continue(key, epoch); code != errcode.None {
			t.Errorf("epoch %d: %v", epoch, code)
		}
	}
	if c.Close(s); len(c.byKey)+len(c.byConn)+c.parts != 0 {
		t.Errorf("a closed session remains: %+v", c)
	}
}
