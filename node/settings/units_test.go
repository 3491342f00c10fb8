package settings

import (
	"slices"
	"strings"
	"testing"

	"odradek/core/config"
)

func TestPropertiesTakeUnits(t *testing.T) {
	s, err := Gather(Sources{Environ: []string{"KAFKA_LOG_SEGMENT_BYTES=1Gi"},
		Set: []string{"log.retention.hours=2w", "log.retention.ms=1h30m", "recorder.max.bytes=64MiB"}})
	if err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]string{"log.segment.bytes": "1073741824", "log.retention.hours": "336",
		"log.retention.ms": "5400000", "recorder.max.bytes": "67108864"} {
		if got := s.Process(key); got != want {
			t.Errorf("%s is %s, want %s", key, got, want)
		}
	}
	if _, err := s.Parse(); err != nil {
		t.Error(err)
	}
	_, err = Gather(Sources{Set: []string{"log.retention.ms=6M"}})
	if err == nil || !strings.Contains(err.Error(), "--set: invalid log.retention.ms=6M: the unit M is ambiguous") {
		t.Errorf("an ambiguous unit: %v", err)
	}
}

// This test selects properties by their descriptions, so it is independent of the rule by which package quantity
// recognizes durations and sizes.
func TestEveryDurationAndSizeTakesAUnit(t *testing.T) {
	for _, k := range slices.Concat(config.NodeKeys, ProcessKeys) {
		typed := ""
		switch {
		case k.Type != config.Int && k.Type != config.Long:
		case strings.Contains(k.Doc, "in bytes"):
			typed = "1Ki"
		case strings.Contains(k.Doc, "in milliseconds"), strings.Contains(k.Doc, "in seconds"):
			typed = "1d"
		}
		s := Settings{Given: []Given{{Entry: config.Entry{Key: k.Name, Value: typed}}}}
		if err := s.convertUnits(); err != nil || typed != "" && s.Given[0].Value == typed {
			t.Errorf("%s=%s was not converted: %v", k.Name, typed, err)
		}
	}
}
