package cli

import (
	"fmt"
	"io"
	"strings"

	"odradek/sim/scenario"
)

// combinations counts the seeds that have a feature together with another feature, or with a kind of fault. It is
// keyed by the two names.
type combinations map[[2]string]int

func (c combinations) add(o *scenario.Options, faults []int) {
	var features, injectedFaults []string
	for _, f := range scenario.Features() {
		if f.In(o) {
			features = append(features, f.Name)
		}
	}
	for k, name := range scenario.FaultNames() {
		if faults[k] > 0 {
			injectedFaults = append(injectedFaults, name)
		}
	}
	for _, feature := range features {
		for _, other := range append(injectedFaults, features...) {
			c[[2]string{feature, other}]++
		}
	}
}

// print lists, for each feature that occurred, the features and the faults that never occurred with it.
func (c combinations) print(out io.Writer) {
	for _, f := range scenario.Features() {
		seeds := c[[2]string{f.Name, f.Name}]
		if seeds == 0 {
			continue
		}
		var features, faults []string
		for _, other := range scenario.Features() {
			if c[[2]string{f.Name, other.Name}] == 0 {
				features = append(features, other.Name)
			}
		}
		for _, name := range scenario.FaultNames() {
			if c[[2]string{f.Name, name}] == 0 {
				faults = append(faults, name)
			}
		}
		fmt.Fprintf(out, "feature %s, in %d seeds; never with these features: [%s]; never with these faults: [%s]\n",
			f.Name, seeds, strings.Join(features, ", "), strings.Join(faults, ", "))
	}
}
