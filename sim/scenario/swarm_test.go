package scenario

import (
	"path"
	"slices"
	"strings"
	"testing"

	"odradek/core/config"
	"odradek/internal/testkit/need"
)

// The long check swarm verifies that the faults also take effect. This test verifies only that seeds enable them.
func TestSwarmEnablesEveryTarget(t *testing.T) {
	need.Slow(t)
	missing := map[string]bool{}
	for _, target := range SwarmTargets() {
		missing[target] = true
	}
	for seed := uint64(0); seed < 20_000 && len(missing) > 0; seed++ {
		o := Draw(seed, Profile{Name: Swarm, Rate: Usual})
		for _, target := range o.Enabled() {
			delete(missing, target)
		}
	}
	for target := range missing {
		t.Errorf("no seed has %s: make the swarm draw it, or give the reason in exclusions or notDrawn", target)
	}
}

func TestExclusionsNameFeaturesOrFaults(t *testing.T) {
	known := append(FaultNames(), oneNode, severalNodes)
	for _, f := range Features() {
		known = append(known, f.Name)
	}
	for _, x := range exclusions {
		for _, name := range slices.Concat(x.some, x.others) {
			if !slices.Contains(known, name) {
				t.Errorf("the exclusion %q names %q, which is neither a feature nor a fault", x.reason, name)
			}
		}
	}
}

func TestNotDrawnNamesProperties(t *testing.T) {
	keys := slices.Concat(config.NodeKeys, config.TopicKeys, config.GroupKeys())
	for _, row := range notDrawn {
		for pattern := range strings.FieldsSeq(row.patterns) {
			if !slices.ContainsFunc(keys, func(k config.Key) bool { ok, _ := path.Match(pattern, k.Name); return ok }) {
				t.Errorf("notDrawn lists %s, which matches no property", pattern)
			}
		}
	}
}
