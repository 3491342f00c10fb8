package clocks

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
)

const (
	day       = 24 * 3600 * 1000
	trueTime  = 20_000 * day
	sessionMs = 2000
)

// at returns the clocks of a node that has run for monoMs, and whose wall clock is ahead by errorMs.
func at(monoMs, errorMs int64) contract.Now {
	wall := record.UnixMillis(trueTime + monoMs + errorMs)
	return contract.Now{Mono: contract.Instant(monoMs * 1_000_000), Wall: wall}
}

// broker describes a broker other than the controller, which is node 1.
type broker struct {
	errorMs                          int64
	silent, fenced, clockless, kafka bool
}

// compare returns the controller's view one session after the brokers' last heartbeats.
func compare(t *testing.T, v View, ownErrorMs int64, brokers ...broker) View {
	t.Helper()
	var p Poll
	draft := image.Empty().Draft()
	for i, b := range brokers {
		r := &image.RegisterBrokerRecord{BrokerID: record.NodeID(i + 2), Fenced: b.fenced}
		if !b.kafka {
			r.Features = []image.FeatureRange{{Name: image.FlushesEach}}
		}
		if err := draft.Replay(r); err != nil {
			t.Fatal(err)
		}
		req := &kmsg.BrokerHeartbeatRequest{BrokerID: int32(r.BrokerID)}
		if !b.clockless && !b.kafka {
			Report(req, at(0, b.errorMs))
		}
		if !b.silent {
			p.Receive(req, at(0, ownErrorMs))
		}
	}
	img, err := draft.Freeze(image.At{})
	if err != nil {
		t.Fatal(err)
	}
	p.Compare(&v, img, 1, at(sessionMs, ownErrorMs), sessionMs)
	return v
}

func TestCompare(t *testing.T) {
	right, wrong, down := broker{}, broker{errorMs: 8 * day}, broker{silent: true, fenced: true}
	for name, c := range map[string]struct {
		ownErrorMs int64
		brokers    []broker
		want       State
	}{
		"a single node":                    {8 * day, nil, Alone},
		"all agree":                        {0, []broker{right, {errorMs: ToleranceMs}}, Agreed},
		"a broker is wrong":                {0, []broker{wrong, right}, Agreed},
		"the controller is ahead":          {8 * day, []broker{right, right}, Wrong},
		"the controller is behind":         {-8 * day, []broker{right, right}, Wrong},
		"two nodes disagree":               {0, []broker{wrong}, Disputed},
		"two of three disagree":            {8 * day, []broker{right, down}, Disputed},
		"two of three agree":               {0, []broker{right, down}, Agreed},
		"two against two":                  {0, []broker{right, wrong, wrong}, Disputed},
		"before the first heartbeat":       {0, []broker{{silent: true}}, Awaited},
		"a minority has reported":          {8 * day, []broker{wrong, {silent: true}, {silent: true}}, Awaited},
		"all other brokers are down":       {8 * day, []broker{down, down}, Awaited},
		"a fenced broker's clock is stale": {0, []broker{right, {errorMs: day, fenced: true}, wrong}, Agreed},
		"brokers of Kafka":                 {0, []broker{{kafka: true}, {kafka: true, silent: true}}, Alone},
		"brokers of an earlier release":    {0, []broker{{clockless: true}, down}, Alone},
	} {
		v := compare(t, View{State: Awaited}, c.ownErrorMs, c.brokers...)
		if got := v.Check(at(sessionMs, c.ownErrorMs)); got != c.want {
			t.Errorf("%s: the state is %d, want %d", name, got, c.want)
		}
	}
}

func TestAgreementOutlastsDisputeAndRevealsJump(t *testing.T) {
	v := compare(t, View{}, 0, broker{})
	v = compare(t, v, 0, broker{errorMs: 8 * day})
	for errorMs, want := range map[int64]State{0: Agreed, 8 * day: Wrong, -8 * day: Wrong} {
		now := at(day, errorMs)
		if v.Check(now) != want || v.AheadMs(now) != errorMs || v.Time(now) != trueTime+day {
			t.Errorf("a clock that is %d ms ahead has state %d and time %d", errorMs, v.Check(now), v.Time(now))
		}
	}
}

func TestBrokerFollowsController(t *testing.T) {
	var resp kmsg.BrokerHeartbeatResponse
	compare(t, View{}, 8*day, broker{}, broker{}).Announce(&resp, at(sessionMs, 8*day))
	v := View{State: Awaited}
	v.Follow(1, &resp, contract.Now{Wall: trueTime + sessionMs}) // the broker has just started
	want := View{State: Agreed, OriginMs: trueTime + sessionMs, Controller: 1, ControllerAheadMs: 8 * day}
	if v != want {
		t.Errorf("the view is %+v, want %+v", v, want)
	}
	if v.Follow(1, &kmsg.BrokerHeartbeatResponse{}, at(0, 0)); v.State != Alone {
		t.Errorf("under a controller that compares no clocks, the view is %+v", v)
	}
}
