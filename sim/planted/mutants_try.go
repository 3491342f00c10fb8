package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/sim/scenario"
)

// What becomes of a mutant.
const (
	fateDead       = "dead"
	fateSurvived   = "survived"
	fateUnseen     = "unseen"      // every seed is the same run with it: nobody can tell
	fateNotReached = "not reached" // none of the seeds runs it: none can kill it
	fateNoBuild    = "does not compile"
)

// brief is how many of the seeds are of that profile.
func (f *mutantFlags) brief() int { return f.seeds - f.single - f.quorum - f.duel - f.cluster }

// stages are the seeds that a mutant must live through: a quick look first, which kills most.
func (f *mutantFlags) stages() []seedRange {
	quick := min(100, f.brief())
	list := []seedRange{{"brief", 0, quick, false}, {"single", 0, f.single, false}, {"quorum", 0, f.quorum, false}, {"duel", 0, f.duel, false}, {"cluster", 0, f.cluster, false}, {"brief", quick, f.brief(), false}}
	for _, name := range scenario.GeneratedProfiles() {
		if !slices.ContainsFunc(list, func(r seedRange) bool { return r.profile == name }) {
			list = append(list, seedRange{name, 0, f.others, false})
		}
	}
	return slices.DeleteFunc(list, func(r seedRange) bool { return r.from == r.end })
}

// secondsOfSeed is some ten times what a seed of each profile takes.
var secondsOfSeed = map[string]float64{"brief": 0.1, "single": 0.8, "quorum": 0.4, "duel": 0.4, "cluster": 1.2}

// limit is after what time a stage counts as hung.
func (f *mutantFlags) limit(r seedRange) time.Duration {
	perSeed := cmp.Or(secondsOfSeed[r.profile], secondsOfSeed[scenario.Cluster])
	return time.Duration(f.patience * (15 + perSeed*float64(r.end-r.from)) * float64(time.Second))
}

// try runs the seeds with one mutant of the built batch, until a seed kills it.
func (s *mutantSweep) try(ctx context.Context, t *tree, id int, invalid bool) mutantResult {
	m := &s.all[id]
	r := mutantResult{id: id, place: fmt.Sprintf("%s:%d", m.path, m.line), operator: m.operator, change: m.change(),
		reached: s.reach.of(m), fate: fateSurvived, seed: strconv.Itoa(s.f.seeds)}
	switch {
	case invalid:
		r.fate, r.seed = fateNoBuild, ""
	case r.reached != reachedBySeeds:
		r.fate = fateNotReached
	default:
		t.env = []string{"GOMAXPROCS=1", fmt.Sprint(mutantVariable, "=", id)}
		s.kill(ctx, t, &r)
	}
	return r
}

// kill runs the seeds. A mutant that crashes the simulator itself, hangs it, or uses up its memory is dead, too.
func (s *mutantSweep) kill(ctx context.Context, t *tree, r *mutantResult) {
	seen := len(s.digests) == 0
	for i, stage := range s.f.stages() {
		limited, cancel := context.WithTimeout(ctx, s.f.limit(stage))
		found, err := t.seeds(limited, stage, 1, func(finding) bool { return true })
		late := limited.Err() != nil
		cancel()
		switch {
		case len(found) > 0:
			r.fate, r.by, r.seed = fateDead, found[0].oracle, fmt.Sprintf("%s %d", stage.profile, found[0].seed)
		case late:
			r.fate, r.by, r.seed = fateDead, "time", stage.profile
		case err != nil:
			r.fate, r.by, r.seed = fateDead, "memory", stage.profile
			if !strings.Contains(err.Error(), "signal: killed") {
				r.by = "crash"
			}
		}
		if r.fate == fateDead {
			return
		}
		seen = seen || t.digest != s.digests[i]
	}
	if !seen {
		r.fate = fateUnseen
	}
}

// apply makes the change.
func (m *mutant) apply(source string) (string, error) {
	if m.to > len(source) || source[m.from:m.to] != m.old {
		return "", fmt.Errorf("%s:%d has changed since the mutant was generated", m.path, m.line)
	}
	return source[:m.from] + m.text + source[m.to:], nil
}

// change says in one line what is changed.
func (m *mutant) change() string {
	text := short(m.text)
	if text == "" {
		return short(m.old) + " => (nothing)"
	}
	return short(m.old) + " => " + text
}

func short(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	if len(text) > 110 {
		text = text[:107] + "..."
	}
	return text
}

// runTests runs the unit tests of the mutant's package, and of core, against what no seed killed.
func (s *mutantSweep) runTests(ctx context.Context, t *tree) error {
	for _, r := range s.log.inOrder() {
		if r.tests != "" || r.fate != fateSurvived && r.fate != fateNotReached {
			continue
		}
		m := &s.all[r.id]
		if err := t.change(m.path, m.apply); err != nil {
			return err
		}
		r.tests = "killed"
		if t.run(ctx, "test", "-trimpath", "-vet=off", "-failfast", "-timeout", "3m", "./core", "./"+path.Dir(m.path)) == nil {
			r.tests = "pass"
		}
		if err := errors.Join(t.revert(), ctx.Err()); err != nil {
			return err
		}
		if err := s.log.add(r); err != nil {
			return err
		}
		fmt.Println(r.line())
	}
	return nil
}
