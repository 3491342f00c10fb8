package demotion

import (
	"testing"

	"odradek/core/config"
	"odradek/core/image"
)

func TestRequestedHandoverWaitsForProgress(t *testing.T) {
	cfg, err := config.ParseNode(nil)
	if err != nil {
		t.Fatal(err)
	}
	var d Detector
	var nowMs int64
	report := func(unsecured int64) Readiness {
		nowMs += 1000
		d.Receive(nowMs, &image.Broker{ID: 1}, &Report{Exposure: Exposed, Unsecured: unsecured})
		return d.SecureRequested(nowMs, 1, cfg)
	}
	for left := int64(20); left > 0; left-- {
		if got := report(left); got != Pending || d.VerdictFor(1).DropLagging {
			t.Fatalf("with %d records left, the readiness is %d and the verdict is %+v", left, got, d.VerdictFor(1))
		}
	}
	for lastProgressMs := nowMs; !d.VerdictFor(1).DropLagging; {
		if got := report(1); got != Pending || nowMs > lastProgressMs+2*catchUpMs {
			t.Fatalf("the readiness is %d at %d ms, and the followers are still in the ISR", got, nowMs)
		}
	}
	report(1)
	if got := report(1); got != Ready {
		t.Errorf("the readiness is %d although the broker has had time to change its ISRs", got)
	}
}
