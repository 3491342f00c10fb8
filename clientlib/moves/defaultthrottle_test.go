package moves

import (
	"testing"

	"odradek/clientlib"
	"odradek/clientlib/balance"
	"odradek/internal/testkit/nodes"
)

// The default throttle lets copies outrun the producers on the busiest broker, whether it sends or receives.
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

// A command that is repeated without --throttle keeps the rate of the moves in progress.
func TestUsualThrottleKeepsCurrentRate(t *testing.T) {
	m, ctx := threeBrokers(t), t.Context()
	usual := func() int64 { return must(m.UsualThrottle(ctx, must(m.Survey(ctx)), &Change{})) }
	awaitRate := func(want int64) {
		nodes.Await(t, func() string { return map[bool]string{false: "another throttle"}[usual() == want] })
	}
	awaitRate(LeastUsualThrottle)
	startMove(t, m, "a", 20_000, 2)
	awaitRate(20_747)
	must(m.Cancel(ctx, must(m.Survey(ctx)))) // the leftover throttle is ignored
	awaitRate(LeastUsualThrottle)
}
