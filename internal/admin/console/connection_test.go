package console

import (
	"testing"

	"odradek/clientlib/health"
)

func TestFindingsOfferOnlySafeCommands(t *testing.T) {
	v := view{Target: target{flags: "--profile p"}}
	for next, want := range map[string]string{
		"odradek group describe billing":         "odradek group describe billing --profile p",
		"odradek group describe a;date":          "",
		"odradek group describe a --timeout 1ms": "",
	} {
		if got := v.Findings([]health.Trouble{{Next: next}})[0].Command; got != want {
			t.Errorf("%s: got %q, want %q", next, got, want)
		}
	}
}

func TestConnectionFlagsPrecedeTheEndOfFlags(t *testing.T) {
	c := Console{options: Options{Bootstrap: "b:1", Connection: Connection{NeedsFile: true}}}
	const want = "odradek topic describe --bootstrap b:1 --config client.properties -- -t"
	if got := c.target(nil).line(odradek("topic describe", "-t")); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
