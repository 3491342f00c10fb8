package config

import (
	"slices"
	"strings"
	"testing"

	"odradek/core/image"
)

func TestControllerListenersCannotChange(t *testing.T) {
	n, err := ParseNode([]Entry{{"listeners", "PLAINTEXT://h:1,CONTROLLER://h:2"},
		{"controller.listener.names", "CONTROLLER"}, {"controller.quorum.voters", "1@h:2,2@i:2,3@j:2"}})
	if err != nil {
		t.Fatal(err)
	}
	for e, rejected := range map[Entry]string{
		{listenersKey, "PLAINTEXT://h:1,CONTROLLER://h:2,SSL://h:3"}: "",
		{listenersKey, "SSL://h:3,PLAINTEXT://h:1"}:                  "",
		{listenersKey, "PLAINTEXT://h:1,CONTROLLER://h:3"}:           "address of listener CONTROLLER",
		{listenersKey, "CONTROLLER://h:2"}:                           "PLAINTEXT is advertised",
		{protocolMapKey, "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL"}:       "existing listener CONTROLLER",
	} {
		next, err := n.WithListeners([]Entry{e})
		if rejected != "" {
			if err == nil || !strings.Contains(err.Error(), rejected) {
				t.Errorf("%v: got %v, want %q", e, err, rejected)
			}
		} else if err != nil || len(next.Listeners) != 2 || !slices.Equal(next.Controllers, n.Controllers) ||
			next.InterBroker != "PLAINTEXT" {
			t.Errorf("%v: %v, %+v", e, err, next)
		}
	}
}

func TestGroupAndConnectionSettingsAreDynamic(t *testing.T) {
	n, err := ParseNode([]Entry{{consumerAssignKey, "7"}, {PerIPOverrides, "a:1"}})
	if err != nil {
		t.Fatal(err)
	}
	changed := n.with(dynamic{own: []image.ConfigEntry{{Name: consumerAssignKey, Value: "9"}},
		cluster: []image.ConfigEntry{{Name: consumerAssignKey, Value: "8"}, {Name: verificationKey, Value: "false"},
			{Name: PerIPOverrides, Value: "b:2"}}})
	if changed.Groups.ConsumerAssignMs != 9 || changed.VerifiesTransactions || changed.PerIP[0] != (HostLimit{"b", 2}) {
		t.Errorf("changed: %d, %v, %v", changed.Groups.ConsumerAssignMs, changed.VerifiesTransactions, changed.PerIP)
	}
	back := changed.with(dynamic{})
	if back.Groups.ConsumerAssignMs != 7 || !back.VerifiesTransactions || !slices.Equal(back.PerIP, n.PerIP) {
		t.Errorf("reverted: %d, %v, %v", back.Groups.ConsumerAssignMs, back.VerifiesTransactions, back.PerIP)
	}
}

func TestErrorMessagesMatchKafka(t *testing.T) {
	n, err := ParseNode(nil)
	if err != nil {
		t.Fatal(err)
	}
	for e, want := range map[Entry]string{
		{"retention.ms", "-2"}:               "Value must be at least -1",
		{"min.cleanable.dirty.ratio", "1.1"}: "Value must be no more than 1",
		{"min.cleanable.dirty.ratio", "x"}:   "Not a number of type DOUBLE",
		{"compression.type", "zip"}:          "String must be one of: uncompressed, zstd, lz4, snappy, gzip, producer",
	} {
		err := CheckTopic(n, []Entry{e})
		if (err == nil) != (want == "") ||
			err != nil && KafkaText(err) != "Invalid value "+e.Value+" for configuration "+e.Key+": "+want {
			t.Errorf("%v: %v", e, err)
		}
	}
	text := KafkaText(CheckTopic(n, []Entry{{"retension.ms", "1"}}))
	if text != "Unknown topic config name: retension.ms" || Advice(text) != `did you mean "retention.ms"?` {
		t.Errorf("got %q with the advice %q", text, Advice(text))
	}
}
