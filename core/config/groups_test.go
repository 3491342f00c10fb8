package config

import (
	"strings"
	"testing"
)

// Inconsistent group settings prevent startup.
func TestInconsistentGroupSettingsAreRejected(t *testing.T) {
	const beats, session, protocols = "group.consumer.heartbeat.interval.ms", "group.consumer.session.timeout.ms",
		"group.coordinator.rebalance.protocols"
	for _, c := range []struct {
		given   []Entry
		wantKey string // the key that the error must name, or "" for no error
	}{
		{[]Entry{{beats, "2000"}, {session, "1500"}}, beats},
		{[]Entry{{beats, "45000"}}, beats},
		{[]Entry{{beats, "44999"}}, ""},
		{[]Entry{{protocols, "consumer"}}, protocols},
		{[]Entry{{protocols, "classic"}}, ""},
		{[]Entry{{"group.consumer.regex.refresh.interval.ms", "9999"}}, "group.consumer.regex.refresh.interval.ms"},
	} {
		_, err := ParseNode(c.given)
		if (err == nil) != (c.wantKey == "") || err != nil && !strings.Contains(err.Error(), c.wantKey) {
			t.Errorf("%v: %v", c.given, err)
		}
	}
	n, err := ParseNode([]Entry{{protocols, "classic,share"}, {"group.consumer.regex.refresh.interval.ms", "10000"}})
	if err != nil || !n.Groups.ClassicOnly || n.Groups.RegexRefreshMs != 10_000 {
		t.Errorf("%v, %+v", err, n)
	}
	if n, err = ParseNode(nil); err != nil || n.Groups.ClassicOnly {
		t.Errorf("with the defaults: %v", err)
	}
}
