package config

import (
	"math"
	"strings"
	"testing"
)

func TestTimeouts(t *testing.T) {
	const setup, setupMax = "socket.connection.setup.timeout.ms=", "socket.connection.setup.timeout.max.ms="
	defaults := Timeouts{Quorum: Timeout{2000, 2000}, Controller: Timeout{2000, 30000}, Replica: Timeout{2000, 30000},
		Broker: Timeout{5000, 30000}, Setup: Timeout{2000, 5000}}
	for _, c := range []struct {
		settings string
		change   func(*Timeouts)
	}{
		{"", func(*Timeouts) {}},
		{"replica.socket.timeout.ms=0 request.timeout.ms=-1 " + setup + "-5", func(*Timeouts) {}},
		{"replica.socket.timeout.ms=30000", func(t *Timeouts) { t.Replica = Timeout{30000, 30000} }},
		{"request.timeout.ms=700", func(t *Timeouts) { t.Broker = Timeout{700, 700} }},
		{"controller.socket.timeout.ms=9000", func(t *Timeouts) { t.Controller = Timeout{9000, 9000} }},
		{"controller.quorum.request.timeout.ms=9000", func(t *Timeouts) { t.Quorum = Timeout{9000, 9000} }},
		{setup + "10000", func(t *Timeouts) { t.Setup = Timeout{10000, 10000} }},
		{setupMax + "300", func(t *Timeouts) { t.Setup = Timeout{300, 300} }},
		{setup + "100 " + setupMax + "9223372036854775807",
			func(t *Timeouts) { t.Setup = Timeout{100, math.MaxInt32} }},
	} {
		var entries []Entry
		for setting := range strings.FieldsSeq(c.settings) {
			key, value, _ := strings.Cut(setting, "=")
			entries = append(entries, Entry{key, value})
		}
		n, err := ParseNode(entries)
		if err != nil {
			t.Fatal(err)
		}
		want := defaults
		if c.change(&want); n.Timeouts != want {
			t.Errorf("%q: %+v, want %+v", c.settings, n.Timeouts, want)
		}
	}
}
