package progress

import (
	"reflect"
	"strings"
	"testing"
)

func example() Progress {
	who := Client{"client-1", "instance", "client", "/10.0.0.7"}
	return Progress{Now: 1_700_000_000_123, Since: -1, Until: 1_700_000_060_000, Gathering: true, Rebalances: 300,
		Cause:   Cause{Kind: Left, At: 1_700_000_000_000, By: who, Reason: "the consumer unsubscribed from all topics"},
		Awaited: []Wait{{Join, 1_700_000_010_000, who}, {Return, 1_700_000_020_000, Client{Member: "é"}}}}
}

func TestRoundTrip(t *testing.T) {
	for _, p := range []Progress{{}, example()} {
		got, err := Parse(p.Append(nil))
		if err != nil || !reflect.DeepEqual(got, p) {
			t.Errorf("%+v came back as %+v, %v", p, got, err)
		}
	}
}

// A newer coordinator may append fields, and may use causes and steps that this release does not know.
func TestParseAcceptsNewerVersions(t *testing.T) {
	p := example()
	p.Cause.Kind, p.Awaited[0].For = 200, 201
	got, err := Parse(append(p.Append(nil), "more"...))
	if err != nil || !reflect.DeepEqual(got, p) {
		t.Fatalf("parsed %+v, %v", got, err)
	}
	if got.Cause.Kind.String() != "unknown" || !strings.Contains(got.Awaited[0].For.String(), "newer") {
		t.Errorf("printed as %v and %v", got.Cause.Kind, got.Awaited[0].For)
	}
}

func TestParseRejectsTruncatedInput(t *testing.T) {
	p := example()
	whole := p.Append(nil)
	for n := range whole {
		if got, err := Parse(whole[:n]); err == nil {
			t.Errorf("%d of %d bytes are read as %+v", n, len(whole), got)
		}
	}
}

func FuzzParse(f *testing.F) {
	p := example()
	f.Add(p.Append(nil))
	f.Add([]byte{0})
	f.Fuzz(func(t *testing.T, b []byte) {
		p, err := Parse(b)
		if err != nil {
			return
		}
		if again, err := Parse(p.Append(nil)); err != nil || !reflect.DeepEqual(again, p) {
			t.Errorf("%+v came back as %+v, %v", p, again, err)
		}
	})
}
