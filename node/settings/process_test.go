package settings

import (
	"strings"
	"testing"

	"odradek/core/config"
)

func TestProcessKeysStayOutOfTheCore(t *testing.T) {
	s, err := Gather(Sources{Environ: []string{"KAFKA_LOG_FORMAT=json"}, Set: []string{"console.mode=read"}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Parse(); err != nil {
		t.Fatal(err)
	}
	if s.Process("log.format") != "json" || s.Process("console.mode") != "read" || s.Process("console.hosts") != "" {
		t.Errorf("%+v", s.Given)
	}
	for _, e := range s.Entries() {
		if isProcessKey(e.Key) {
			t.Errorf("%s is passed to the core", e.Key)
		}
	}
	s, _ = Gather(Sources{Set: []string{"log.format=xml"}})
	if _, err := s.Parse(); err == nil || !strings.Contains(err.Error(),
		"--set: invalid value log.format=xml; expected one of text, json") {
		t.Errorf("%v", err)
	}
}

func TestNodeIDFromHostname(t *testing.T) {
	for host, want := range map[string]string{"odradek-12": "12", "odradek-0.odradek.default.svc": "0", "kafka": "", "k-99999999999": ""} {
		s := &Settings{Given: []Given{{config.Entry{Key: "node.id", Value: "hostname"}, "--set"}}}
		err := s.resolveNodeID(func() (string, error) { return host, nil })
		if want == "" {
			if err == nil || !strings.Contains(err.Error(), "set node.id to a number") {
				t.Errorf("%s: %v", host, err)
			}
		} else if err != nil || s.Given[0].Value != want {
			t.Errorf("%s: %v, %+v", host, err, s.Given[0])
		}
	}
}
