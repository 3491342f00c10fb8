package moves

import (
	"testing"

	"odradek/clientlib"
	"odradek/clientlib/balance"
	"odradek/clientlib/internal/nodes"
)

// The usual throttle lets copies outrun their producers on the busiest broker, be it one that sends
// or one that takes.
func TestUsualThrottleOutrunsProducers(t *testing.T) {
	a, b := partition{Topic: "a"}, partition{Topic: "b"}
	for _, x := range []struct {
		leaderOfB, toOfB int32
		want             int64
	}{{3, 4, 90 << 20}, {1, 4, 150 << 20}, {3, 2, 150 << 20}} {
		s := &Survey{rates: map[partition]int64{a: 40 << 20, b: 30 << 20, {Topic: "stays"}: 1 << 30},
			parts: map[partition]*clientlib.Partition{a: {Leader: 1}, b: {Leader: x.leaderOfB}}}
		c := &Change{Plan: balance.Plan{Moves: []balance.Move{{Topic: "a", From: []int32{1}, To: []int32{2}},
			{Topic: "b", From: []int32{x.leaderOfB}, To: []int32{x.toOfB}}}}}
		if got := must(new(Mover).UsualThrottle(t.Context(), s, c)); got != x.want {
			t.Errorf("%+v: %d MiB/s", x, got>>20)
		}
	}
}

// A command that is typed again without --throttle keeps the rate of the moves that go on.
func TestUsualThrottleKeepsWhatWasChosen(t *testing.T) {
	m, ctx := three(t), t.Context()
	usual := func() int64 { return must(m.UsualThrottle(ctx, must(m.Look(ctx)), &Change{})) }
	becomes := func(want int64) {
		nodes.Await(t, func() string { return map[bool]string{false: "another throttle"}[usual() == want] })
	}
	becomes(LeastUsualThrottle)
	begin(t, m, "a", 20_000, 2)
	becomes(20_747)
	must(m.Cancel(ctx, must(m.Look(ctx)))) // its throttle stays behind, and counts no more
	becomes(LeastUsualThrottle)
}
