package scenario

import (
	"slices"

	"odradek/core/config"
)

// SwarmTargets names what a sweep of the profile swarm must exercise: each property that is drawn from a table, and
// each pair of a feature and a fault that is not excluded.
func SwarmTargets() (targets []string) {
	for _, k := range slices.Concat(config.NodeKeys, config.TopicKeys, config.GroupKeys()) {
		if whyNotDrawn(&k) == "" {
			targets = append(targets, "the setting "+k.Name)
		}
	}
	for _, f := range Features() {
		for _, fault := range FaultNames() {
			if Excludes(f.Name, fault) == "" {
				targets = append(targets, f.Name+" with "+fault)
			}
		}
	}
	return targets
}

// Enabled names the targets that a run exercises if all of its faults take effect.
func (o *Options) Enabled() []string {
	faults := make([]int, FaultKinds)
	for k, mean := range o.Faults {
		faults[k] = int(min(mean, 1))
	}
	return o.Exercised(faults)
}

// Exercised names the targets that a run has exercised, given how often it injected each kind of fault.
func (o *Options) Exercised(faults []int) (targets []string) {
	for _, s := range o.Node {
		targets = append(targets, "the setting "+s.Key)
	}
	for _, c := range o.Changes {
		targets = append(targets, "the setting "+c.Key)
	}
	for _, f := range Features() {
		for k, in := 0, f.In(o); in && k < len(faults); k++ {
			if faults[k] > 0 {
				targets = append(targets, f.Name+" with "+FaultTable[k].Name)
			}
		}
	}
	return targets
}
