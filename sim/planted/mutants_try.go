package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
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

// pool returns the seeds of the test, with the profiles evenly interleaved. Runs with probers or a drill come first,
// because they apply the most oracles.
func (f *mutantFlags) pool() (seeds []seedRun) {
	counts := map[string]int{scenario.Brief: f.brief(), scenario.Single: f.single, scenario.Quorum: f.quorum,
		scenario.Duel: f.duel, scenario.Cluster: f.cluster, scenario.Swarm: 4 * f.others}
	thorough := map[string]bool{}
	for _, name := range scenario.GeneratedProfiles() {
		if _, own := counts[name]; !own {
			counts[name] = f.others
		}
		for seed := range counts[name] {
			r, o := seedRun{Profile: name, Seed: seed}, scenario.Draw(uint64(seed), scenario.Profile{Name: name,
				Rate: scenario.Usual})
			seeds, thorough[r.String()] = append(seeds, r), o.Drills() || o.Probes()
		}
	}
	rank := func(r seedRun) float64 {
		rank := float64(r.Seed+1) / float64(counts[r.Profile])
		if !thorough[r.String()] {
			rank++
		}
		return rank
	}
	slices.SortStableFunc(seeds, func(a, b seedRun) int { return cmp.Compare(rank(a), rank(b)) })
	return seeds
}

// limit is the time after which a seed counts as hung.
func (f *mutantFlags) limit() time.Duration {
	return time.Duration(f.patience * float64(30*time.Second))
}

// baseline runs the pool with no active mutant, to learn which seeds reach which mutants.
func (t *tree) baseline(ctx context.Context, f *mutantFlags) ([]seedRun, error) {
	pool, errs := f.pool(), make([]error, f.jobs)
	var workers sync.WaitGroup
	for w := range f.jobs {
		part := pool[w*len(pool)/f.jobs : (w+1)*len(pool)/f.jobs]
		workers.Go(func() {
			errs[w] = t.runSeeds(ctx, part, f.limit(), func(r seedRun) bool {
				part[0], part = r, part[1:]
				return true
			})
		})
	}
	workers.Wait()
	if i := slices.IndexFunc(pool, func(r seedRun) bool { return r.Digest == "" }); i >= 0 && ctx.Err() == nil {
		errs = append(errs, fmt.Errorf("the unmodified tree does not finish seed %s: %s", &pool[i], pool[i].Oracle))
	}
	return withoutFailures(pool), errors.Join(errs...)
}

// withoutFailures reports and removes the seeds that fail with no active mutant, because they would kill every one.
func withoutFailures(seeds []seedRun) []seedRun {
	return slices.DeleteFunc(seeds, func(r seedRun) bool {
		if r.Oracle != "" {
			fmt.Printf("the unmodified tree fails seed %s: oracle %s: %s\n", &r, r.Oracle, r.Found)
		}
		return r.Oracle != ""
	})
}

// reaching returns the seeds that execute a mutant's statement.
func reaching(seeds []seedRun, id int) []seedRun {
	return slices.DeleteFunc(slices.Clone(seeds), func(r seedRun) bool { return !slices.Contains(r.Reached, id) })
}

// try runs the seeds that reach one mutant of the built batch, until a seed kills it. The other seeds cannot.
func (s *mutantSweep) try(ctx context.Context, t *tree, id int, invalid bool) (mutantResult, error) {
	m := &s.all[id]
	r := mutantResult{id: id, place: fmt.Sprintf("%s:%d", m.path, m.line), operator: m.operator, change: m.change(),
		fate: fateUnseen, seed: strconv.Itoa(s.f.seeds)}
	seeds := reaching(s.pool, id)
	switch {
	case invalid:
		r.fate, r.seed = fateNoBuild, ""
		return r, nil
	case len(seeds) == 0:
		r.fate = fateNotReached
		return r, nil
	}
	t.env = []string{fmt.Sprint(mutantVariable, "=", id)}
	ran, changed := 0, 0
	var last seedRun // that the mutant has changed
	err := t.runSeeds(ctx, seeds, s.f.limit(), func(run seedRun) bool {
		if run.Oracle != "" {
			r.fate, r.by, r.seed = fateDead, run.Oracle, run.String()
			return false
		}
		if run.Digest != seeds[ran].Digest {
			changed, last = changed+1, run
		}
		if ran++; changed == 0 {
			return ran != s.f.unchanged
		}
		r.fate, r.by = fateSurvived, fmt.Sprintf("changed %d of %d runs", changed, ran)
		return s.f.most == 0 || ran < s.f.most
	})
	if err != nil || r.fate != fateSurvived {
		return r, err
	}
	// Like a sweep, repeat a seed to verify that the run is deterministic.
	err = t.runSeeds(ctx, []seedRun{last}, s.f.limit(), func(run seedRun) bool {
		if run.Digest != last.Digest {
			r.fate, r.by, r.seed = fateDead, cmp.Or(run.Oracle, "determinism"), run.String()
		}
		return false
	})
	return r, err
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
