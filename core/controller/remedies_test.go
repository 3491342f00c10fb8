package controller

import (
	"testing"

	"odradek/core/controller/demotion"
	"odradek/core/record"
)

func exposure(id record.NodeID, e demotion.Exposure) func(reports) {
	return func(r reports) { r[id].Exposure = e }
}

func TestEveryStalledBrokerIsBypassed(t *testing.T) {
	w := threeBrokers(t, "1", 1, 2, 3)
	w.review(disk(1, stalled()), disk(2, stalled()))
	w.want("t", 3, nodes(3), nil)

	w = threeBrokers(t, "2", 1, 2, 3)
	w.review(disk(1, stalled()), disk(2, stalled()))
	w.want("t", 3, nodes(1, 2, 3), nil) // min.insync.replicas cannot be met without them
}

func TestSlowReplicaReplacesAStalledOne(t *testing.T) {
	w := threeBrokers(t, "2", 1, 2, 3)
	w.review(disk(1, lasting(900)))
	w.want("t", 2, nodes(2, 3), nil)
	w.review(disk(1, lasting(900)), disk(2, stalled()))
	w.want("t", 3, nodes(2, 3), nil)
	w.alter("t", 3, nil, 1, 2, 3)
	w.want("t", 3, nodes(1, 3), nil)
}

func TestDemotionIsUndoneIfTheWaitsFollowTheLeadership(t *testing.T) {
	w := threeBrokers(t, "2", 1, 2, 3)
	w.review(disk(1, lasting(600)))
	if id := w.review(disk(2, lasting(600))); id != 0 {
		t.Fatalf("broker %d is demoted after the waits have moved", id)
	}
	for range 100 {
		if id := w.review(disk(1, lasting(600))); id != 0 {
			t.Fatalf("broker %d is demoted while the load lasts", id)
		}
	}
	if o := w.s.Sessions.Verdict().Overload; o == nil || o.Broker != 1 {
		t.Errorf("the overload is %+v", o)
	}
	hung := demotion.Waits{OpenMs: 5000, RecentMs: 5000, SuccessMs: 5000}
	if id := w.review(disk(3, hung)); id != 3 {
		t.Errorf("a stall during the overload demotes broker %d", id)
	}
	for range 30 {
		w.review()
	}
	if id := w.review(disk(1, lasting(600))); id != 1 {
		t.Errorf("after the overload, a slow disk demotes broker %d", id)
	}
}

func TestDemotionWaitsUntilTheFollowersHaveAllRecords(t *testing.T) {
	slow, exposed := disk(1, lasting(600)), exposure(1, demotion.Exposed)
	w := threeBrokers(t, "2", 1, 2, 3)
	if id := w.review(slow, exposure(1, demotion.Secured)); id != 0 || !w.s.Sessions.VerdictFor(1).HoldAcks {
		t.Fatalf("broker %d is demoted on a report from before the request to hold acknowledgements", id)
	}
	if w.review(slow, exposed) != 0 || w.review(slow, exposure(1, demotion.Secured)) != 1 {
		t.Fatal("the demotion does not begin exactly when the broker is secured")
	}
	for range 3 {
		w.review(slow, func(r reports) { r[1].Metadata = 0 })
	}
	if !w.s.Sessions.VerdictFor(1).HoldAcks {
		t.Error("the broker is released before it knows its successor")
	}
	if w.review(slow); w.s.Sessions.VerdictFor(1).HoldAcks {
		t.Error("the broker is never released")
	}

	w = threeBrokers(t, "2", 1, 2, 3)
	for range 20 {
		if w.review(slow, exposed) != 0 {
			t.Fatal("a slow broker is demoted although its followers lack records")
		}
	}
	if w.s.Sessions.VerdictFor(1).HoldAcks {
		t.Error("the broker still holds acknowledgements after the controller has given up")
	}
}

func TestCongestedLinkIsNoStall(t *testing.T) {
	congested := func(r reports) {
		r.cut(1, 2)
		r[3].Links[1].Waits = lasting(1400)
	}
	w := threeBrokers(t, "2", 2, 1, 3)
	for range 20 {
		if id := w.review(congested, exposure(2, demotion.Exposed)); id != 0 {
			t.Fatalf("broker %d is demoted although it is reachable, and its followers lack records", id)
		}
	}
}

func TestLoadIsRecognizedWhenItReturnsToItsFirstBroker(t *testing.T) {
	w := threeBrokers(t, "2", 1, 2, 3)
	for _, id := range nodes(1, 2, 3) {
		for range 3 {
			w.review(disk(id, stalled()))
		}
	}
	w.review(disk(1, lasting(5000)))
	if v := w.s.Sessions.Verdict(); v.Demoted != nil || v.Overload == nil {
		t.Errorf("the verdict is %+v", v)
	}
}
