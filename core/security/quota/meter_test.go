package quota

import (
	"fmt"
	"math"
	"math/big"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/image"
)

// entityOf returns a quota entity. An empty name selects the default, and "-" omits that component.
func entityOf(user, client string) (entity []image.QuotaEntity) {
	for _, p := range [][2]string{{ClientID, client}, {User, user}} {
		switch p[1] {
		case "-":
		case "":
			entity = append(entity, image.QuotaEntity{Type: p[0]})
		default:
			entity = append(entity, image.QuotaEntity{Type: p[0], Name: &p[1]})
		}
	}
	return entity
}

func set(entity []image.QuotaEntity, kind Kind, rate float64) image.Record {
	return &image.ClientQuotaRecord{Entity: entity, Key: Keys[kind], ValueBits: math.Float64bits(rate)}
}

func table(t *testing.T, records ...image.Record) *Table {
	t.Helper()
	img, err := image.Empty().Replay(records, image.At{Offset: 100, Epoch: 1})
	if err != nil {
		t.Fatal(err)
	}
	return NewTable(img, 1000, 11_000)
}

func TestMostSpecificQuotaApplies(t *testing.T) {
	order := [][2]string{{"u", "c"}, {"u", ""}, {"u", "-"}, {"", "c"}, {"", ""}, {"", "-"}, {"-", "c"}, {"-", ""}}
	for first, want := range order {
		records := []image.Record{set(entityOf("v", "c"), Produce, 99), set(entityOf("u", "c"), Fetch, 99)}
		for i := first; i < len(order); i++ {
			records = append(records, set(entityOf(order[i][0], order[i][1]), Produce, float64(i+1)))
		}
		e, rate := table(t, records...).find(Produce, Who{"u", "c"})
		if rate != int64(first+1) || (e.User == "u") != (want[0] != "-") || (e.ClientID == "c") != (want[1] != "-") {
			t.Errorf("from %q on: rate %d, shared by %+v", want, rate, e)
		}
	}
}

func TestClientsOfOneUserShareAQuota(t *testing.T) {
	q := table(t, set(entityOf("u", "-"), Produce, 1000), set(entityOf("", "-"), Produce, 1000))
	var m Meter
	for i, c := range []struct {
		who  Who
		want int32
	}{{Who{"u", "a"}, 500}, {Who{"u", "b"}, 2000}, {Who{"v", "a"}, 500}, {Who{"w", "a"}, 500}} {
		if got := m.Charge(q, Produce, c.who, 1500, 0); got != c.want {
			t.Errorf("request %d, of %v: waits %d ms, want %d", i, c.who, got, c.want)
		}
	}
	if sums, worst := m.Throttled(1); sums[Produce] != 3500 || len(worst) != 1 || worst[0].Ms != 2500 {
		t.Errorf("waited %v, the longest %+v", sums, worst)
	}
}

// A client that honors its throttle times gets its quota, regardless of its request sizes.
func TestThrottledClientGetsItsQuota(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		rate := rapid.Int64Range(1000, 1<<30).Draw(r, "rate")
		size := rapid.Int64Range(rate/100, 3*rate).Draw(r, "size")
		q := table(t, set(entityOf("u", "-"), Fetch, float64(rate)))
		var m Meter
		var now, sum int64
		for ; now < 60_000; sum += size {
			now += int64(m.Charge(q, Fetch, Who{User: "u"}, size, now))
		}
		if want := rate * (now + 1000) / 1000; sum > want || sum < want-rate/500 {
			r.Fatalf("%d bytes in %d ms, want %d", sum, now, want)
		}
	})
}

func TestMutationsAreRejectedAboveQuota(t *testing.T) {
	q, who := table(t, set(entityOf("u", "-"), Mutation, 0.5)), Who{User: "u"}
	var m Meter
	for _, c := range []struct {
		now, partitions int64
		wait            int32
		ok              bool
	}{{0, 5, 0, true}, {0, 10, 19_000, true}, {9000, 1, 10_000, false}, {19_000, 1, 2000, true}} {
		if wait, ok := m.Admit(q, Mutation, who, c.partitions*1000, c.now); wait != c.wait || ok != c.ok {
			t.Errorf("%+v: waits %d ms, admitted %t", c, wait, ok)
		}
	}
}

func TestRequestThrottleIsCappedAtOneWindow(t *testing.T) {
	q, who := table(t, set(entityOf("-", "c"), Request, 10)), Who{ClientID: "c"}
	var m Meter
	m.Use(q, Request, who, 150_000_000, 0)
	if wait := m.Charge(q, Request, who, 0, 0); wait != 500 {
		t.Errorf("150 ms at 10 percent: waits %d ms", wait)
	}
	if wait := m.Charge(q, Request, who, 10_000_000_000, 0); wait != 1000 {
		t.Errorf("10 s at 10 percent: waits %d ms", wait)
	}
}

// Changing the client ID neither grows the broker's memory without limit nor clears a debt.
func TestManyClientIDsUseBoundedMemory(t *testing.T) {
	q, debtor := table(t, set(entityOf("-", ""), Produce, 1)), Who{ClientID: "debtor"}
	var m Meter
	m.Charge(q, Produce, debtor, 1_000_000, 0)
	for i := range int64(2 * maxAccounts) {
		m.Charge(q, Produce, Who{ClientID: fmt.Sprint(i)}, 1000, i/100)
	}
	if len(m.accounts) > maxAccounts+1 {
		t.Errorf("%d accounts", len(m.accounts))
	}
	m.Charge(q, Produce, Who{ClientID: "late"}, 1, 2*idleMs)
	if wait := m.Charge(q, Produce, debtor, 0, 4000_000); len(m.accounts) > 3 || wait < 990_000_000 {
		t.Errorf("later: %d accounts, and the debtor waits %d ms", len(m.accounts), wait)
	}
}

func TestScale(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		number := rapid.OneOf(rapid.Float64(), rapid.Float64Range(0, 1e6)).Draw(r, "number")
		unit := rapid.SampledFrom(units[:]).Draw(r, "unit")
		got, whole, ok := Scale(math.Float64bits(number), unit)
		if ok != (number > 0) {
			r.Fatalf("ok is %t", ok)
		}
		if !ok {
			return
		}
		exact := new(big.Float).SetPrec(200)
		want, _ := exact.Mul(big.NewFloat(number), new(big.Float).SetUint64(unit)).Int64()
		if got != want || whole != exact.IsInt() && got < math.MaxInt64 {
			r.Fatalf("%d, whole: %t; want %v", got, whole, exact)
		}
	})
	if _, _, ok := Scale(math.Float64bits(math.NaN()), 1); ok {
		t.Error("NaN was accepted")
	}
}
