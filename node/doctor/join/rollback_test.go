package join

import (
	"slices"
	"strings"
	"testing"

	"odradek/core/config"
	"odradek/node/doctor"
)

func TestRollbackAdvice(t *testing.T) {
	isAdvice := func(f doctor.Finding) bool {
		return f.Well && strings.Contains(f.Found, config.WriteBehindKey+"=false")
	}
	w := newFixture(t)
	if list := w.compare(t); !slices.ContainsFunc(list, isAdvice) {
		t.Errorf("no advice by default: %+v", list)
	}
	w.lines[config.WriteBehindKey] = "false"
	if list := w.compare(t); slices.ContainsFunc(list, isAdvice) {
		t.Errorf("advice although write-behind is disabled: %+v", list)
	}
}
