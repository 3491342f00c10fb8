// Package search chooses the seeds whose features, faults and rare states have been tried least, for the time that they
// are expected to take. It only chooses: a seed's run never depends on the search. Start reading at Search.Next.
package search

import (
	"fmt"
	"math"
	"strings"

	"odradek/sim"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// Coverage is what the earlier runs have exercised. Its keys are names, so that it outlasts a change of the build.
type Coverage struct {
	Format   int               `json:"format"`
	NextSeed uint64            `json:"nextSeed"` // follows the last seed that was considered
	Traits   map[string]*Trait `json:"traits"`
	Marks    map[string]uint   `json:"marks"` // the number of runs that have reached each rare state
}

// Trait holds the statistics of the runs with one profile, feature or cluster size.
type Trait struct {
	Runs  uint            `json:"runs"`
	With  map[string]uint `json:"with"` // the runs that also had another trait or a fault
	Marks map[string]uint `json:"marks"`
	Cost  float64         `json:"cost"` // its share of the logarithm of a run's number of events
}

// NewCoverage returns the coverage of no runs.
func NewCoverage() *Coverage {
	return &Coverage{Format: fileFormat, Traits: map[string]*Trait{}, Marks: map[string]uint{}}
}

const profilePrefix = "profile "

// rememberedRuns limits the weight of earlier sweeps. Without it, a profile or feature that is new after a year would
// displace the others for weeks, until its counts had caught up.
const rememberedRuns = 5000

// decay scales the counts down to about rememberedRuns runs. It rounds up, so that rare states stay known.
func (v *Coverage) decay() {
	var runs uint
	for name, t := range v.Traits { // any order: a sum
		if strings.HasPrefix(name, profilePrefix) {
			runs += t.Runs
		}
	}
	if runs <= rememberedRuns {
		return
	}
	scale := func(n uint) uint { return uint(math.Ceil(float64(n) * rememberedRuns / float64(runs))) }
	tables := []map[string]uint{v.Marks}
	for _, t := range v.Traits { // any order: each is scaled alone
		t.Runs, tables = scale(t.Runs), append(tables, t.With, t.Marks)
	}
	for _, counts := range tables {
		for name, n := range counts { // any order: each is scaled alone
			counts[name] = scale(n)
		}
	}
}

// candidate is what the options of a seed reveal before it runs.
type candidate struct {
	seed           uint64
	traits, faults []string // the first trait is the profile
}

func describe(o *scenario.Options) candidate {
	c := candidate{seed: o.Seed, traits: []string{profilePrefix + o.Profile.Name,
		fmt.Sprint(o.BrokerCount(), " brokers"), fmt.Sprint(o.VoterCount(), " voters")}}
	for _, f := range scenario.Features() {
		if f.In(o) {
			c.traits = append(c.traits, f.Name)
		}
	}
	if o.Drills() {
		c.traits = append(c.traits, "drill")
	}
	if o.Tier.Backup {
		c.traits = append(c.traits, "backup")
	}
	for k, mean := range o.Faults {
		if mean > 0 {
			c.faults = append(c.faults, scenario.FaultTable[k].Name)
		}
	}
	return c
}

func (v *Coverage) trait(name string) *Trait {
	if v.Traits[name] == nil {
		v.Traits[name] = &Trait{With: map[string]uint{}, Marks: map[string]uint{}}
	}
	return v.Traits[name]
}

// These constants define the estimate of a run's cost, which is a linear regression that each run corrects.
const (
	typicalEvents = 15_000
	learningRate  = 0.3
)

func (v *Coverage) logCost(c *candidate) (sum float64) {
	for _, name := range c.traits {
		sum += v.trait(name).Cost
	}
	return sum
}

// Add counts a run.
func (v *Coverage) Add(o *scenario.Options, r *sim.Result) {
	c := describe(o)
	miss := math.Log(float64(max(r.Events, 1))/typicalEvents) - v.logCost(&c)
	countMarks(v.Marks, r)
	for i, name := range c.traits {
		t := v.trait(name)
		t.Runs++
		t.Cost += learningRate * miss / float64(len(c.traits))
		countMarks(t.Marks, r)
		for _, others := range [][]string{c.traits[:i], c.faults} {
			for _, other := range others {
				t.With[other]++
			}
		}
	}
}

func countMarks(counts map[string]uint, r *sim.Result) {
	for m, reached := range r.Marks {
		if reached {
			counts[mark.Names[m]]++
		}
	}
}

// These weights are relative to that of a pair of traits. The more things of a kind there are, the less each weighs.
const (
	profileWeight = 100 // each profile has workloads that no feature names
	traitWeight   = 10
	markWeight    = 4
	faultWeight   = 0.25
)

// rarity is the value of trying something once more.
func rarity(runs uint) float64 { return 1 / (1 + float64(runs)) }

// markValues returns, for each trait, the expected value of the rare states that one more run with it reaches.
func (v *Coverage) markValues() map[string]float64 {
	values := make(map[string]float64, len(v.Traits))
	for name, t := range v.Traits { // any order: each has its own sum
		sum := 0.0
		for _, m := range &mark.Names {
			if runs := t.Marks[m]; runs > 0 {
				sum += float64(runs) * rarity(v.Marks[m])
			}
		}
		values[name] = sum * rarity(t.Runs)
	}
	return values
}

// score returns the value of a candidate for its expected cost.
func (v *Coverage) score(c *candidate, markValues map[string]float64) float64 {
	value, marks := profileWeight*rarity(v.trait(c.traits[0]).Runs), 0.0
	for i, name := range c.traits {
		t := v.trait(name)
		value, marks = value+traitWeight*rarity(t.Runs), max(marks, markValues[name])
		for _, other := range c.traits[:i] {
			value += rarity(t.With[other])
		}
		for _, fault := range c.faults {
			value += faultWeight * rarity(t.With[fault])
		}
	}
	return (value + markWeight*marks) / math.Exp(v.logCost(c))
}
