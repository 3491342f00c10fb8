package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// mutantFlags are those of `planted mutants`.
type mutantFlags struct {
	seed     uint64
	count    int
	only     string
	seeds    int // of the simulator, for each mutant
	single   int // of them so many of the profile single, of
	quorum   int // quorum,
	duel     int // duel,
	cluster  int // and of cluster; the others are of brief
	others   int // and of each remaining profile, in addition to seeds
	jobs     int // mutants at once, each with one seed at a time
	out      string
	resume   bool
	again    string
	list     bool
	tests    bool
	packages string // whose tests run
	cases    int    // of each property test
	memory   int64
	patience float64

	compare time.Duration // CPU time of each compared strategy; 0: no comparison

	most, unchanged int // limits on the seeds of one mutant; 0: none
}

// mutantsCommand draws mutants, runs seeds against each until an oracle fires, and writes down what became of it.
func mutantsCommand(args []string) error {
	var f mutantFlags
	set := flag.NewFlagSet("mutants", flag.ExitOnError)
	set.Uint64Var(&f.seed, "seed", 1, "seed for the random selection of mutants")
	set.IntVar(&f.count, "count", 20, "number of mutants to test, counting all that compile")
	set.DurationVar(&f.compare, "compare", 0,
		"also run a plain sweep and the guided search against the killed mutants, for this much CPU time each")
	set.StringVar(&f.only, "only", "", "mutate only files with these path prefixes (comma-separated)")
	set.IntVar(&f.seeds, "seeds", 1000, "number of simulator seeds to run against each mutant")
	set.IntVar(&f.single, "single", 100, "how many of --seeds use the single profile (slow)")
	set.IntVar(&f.quorum, "quorum", 50, "how many of --seeds use the quorum profile")
	set.IntVar(&f.duel, "duel", 0,
		"how many of --seeds use the duel profile (replication, elections and log divergence)")
	set.IntVar(&f.cluster, "cluster", 50,
		"how many of --seeds use the cluster profile (slow); remaining seeds use the brief profile")
	set.IntVar(&f.others, "others", 50,
		"number of seeds, in addition to --seeds, for each profile that has no flag of its own; swarm gets "+
			"four times as many")
	set.IntVar(&f.most, "most", 0, "run at most this many of the seeds that reach a mutant (default: all)")
	set.IntVar(&f.unchanged, "unchanged", 0,
		"give up on a mutant if it changes none of its first this many runs (default: all)")
	set.IntVar(&f.jobs, "jobs", 2, "number of mutants to test in parallel")
	set.StringVar(&f.out, "out", ".mutants", "directory for results.txt")
	set.BoolVar(&f.resume, "resume", false,
		"resume from the results in --out, and retry mutants that survived a run with fewer seeds")
	set.StringVar(&f.again, "again", "",
		"test only the mutants with these numbers (comma-separated), whatever their earlier result")
	set.BoolVar(&f.list, "list", false, "list the selected mutants, one per line, and exit")
	set.BoolVar(&f.tests, "tests", false, "run the Go tests against mutants that no seed killed")
	set.StringVar(&f.packages, "packages", testedPackages, "with --tests: the packages to test (comma-separated)")
	set.IntVar(&f.cases, "cases", 1000, "with --tests: number of cases of each property test")
	set.Int64Var(&f.memory, "memory", 2<<30, "simulator memory use, in bytes, at which a mutant counts as killed")
	set.Float64Var(&f.patience, "patience", 1, "multiplier for the timeouts after which a mutant counts as hung")
	if err := set.Parse(args); err != nil {
		return err
	}
	if min(f.single, f.quorum, f.duel, f.cluster, f.others, f.brief()) < 0 || f.seeds < 1 || f.jobs < 1 || f.count < 1 {
		return errors.New("mutants: --count, --jobs and --seeds must be positive, and --seeds must be at least the " +
			"sum of --single, --quorum, --duel and --cluster")
	}
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt)
	defer cancel()
	root, err := findRoot()
	if err != nil {
		return err
	}
	if f.list {
		return printDraw(root, &f)
	}
	t, err := copyTree(root)
	if err != nil {
		return err
	}
	return errors.Join(runMutants(ctx, t, &f), t.remove())
}

// wants reports whether --only names a file.
func (f *mutantFlags) wants(name string) bool {
	return slices.ContainsFunc(strings.Split(f.only, ","), func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

func runMutants(ctx context.Context, t *tree, f *mutantFlags) error {
	all, err := drawMutants(t.root, f)
	if err != nil {
		return err
	}
	log, err := openMutantLog(f, fingerprint(all))
	if err != nil {
		return err
	}
	defer log.file.Close()
	s := &mutantSweep{f: f, all: all, log: log, again: log.again(f.seeds), want: f.count}
	if f.again != "" {
		if s.again, err = parsePlaces(f.again, len(all)); err != nil {
			return err
		}
		s.want = 0
	}
	if err := s.work(ctx, t); err != nil {
		return err
	}
	if f.tests {
		if err := s.runTests(ctx, t); err != nil {
			return err
		}
	}
	fmt.Print(log.summary(f.count))
	if f.compare > 0 {
		return s.compare(ctx, *t)
	}
	return nil
}

// drawMutants returns all mutants in the order in which they are tried.
func drawMutants(root string, f *mutantFlags) (all []mutant, err error) {
	err = filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		name, err := filepath.Rel(root, path)
		if name = filepath.ToSlash(name); err != nil || !isMutated(name) || !f.wants(name) {
			return err
		}
		source, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		found, err := mutantsOf(name, string(source))
		rankMutants(found, string(source), f.seed)
		all = append(all, found...)
		return err
	})
	if err == nil && len(all) == 0 {
		err = fmt.Errorf("mutants: found no code to mutate in %q", f.only)
	}
	slices.SortStableFunc(all, func(a, b mutant) int { return bytes.Compare(a.rank[:], b.rank[:]) })
	return all, err
}

// rankMutants gives each mutant of a file its random place in the draw. The place depends only on the seed, the file's
// name and the mutated line, so that two commits draw the same sample from the code that they share.
func rankMutants(found []mutant, source string, seed uint64) {
	lines, repeats := strings.Split(source, "\n"), map[string]int{}
	for i := range found {
		m := &found[i]
		key := fmt.Sprintln(seed, m.path, m.operator, m.text, strings.TrimSpace(lines[m.line-1]))
		m.rank = sha256.Sum256(fmt.Append(nil, key, repeats[key]))
		repeats[key]++
	}
}

// printDraw tells the number of each mutant in the draw, for --again.
func printDraw(root string, f *mutantFlags) error {
	all, err := drawMutants(root, f)
	for i := range all {
		m := &all[i]
		fmt.Printf("%d\t%s:%d\t%s\t%s\n", i, m.path, m.line, m.operator, m.change())
	}
	return err
}

// fingerprint says what a file of results belongs to: the tree and the draw.
func fingerprint(all []mutant) string {
	sum := sha256.New()
	for i := range all {
		m := &all[i]
		fmt.Fprintln(sum, m.path, m.line, m.col, m.operator, m.old)
	}
	return fmt.Sprintf("# %d mutants, %x", len(all), sum.Sum(nil)[:8])
}

// mutantSweep tests mutants in the order of the draw, until the requested number of them counts.
type mutantSweep struct {
	f    *mutantFlags
	all  []mutant
	log  *mutantLog
	want int // so many are to count

	pool  []seedRun // the results of the current batch with no active mutant
	again []int     // to be tried before new ones are

	mu sync.Mutex // for log
}

// parsePlaces reads a list of places in the draw.
func parsePlaces(list string, below int) (ids []int, err error) {
	for text := range strings.SplitSeq(list, ",") {
		id, err := strconv.Atoi(text)
		if err != nil || id < 0 || id >= below {
			return nil, fmt.Errorf("mutants: invalid --again %q: expected mutant numbers below %d", list, below)
		}
		ids = append(ids, id)
	}
	return ids, nil
}

// batchFactor is how many mutants go into a build for each one that is still wanted. Some do not compile.
const batchFactor = 2

// nextBatch returns the numbers of the mutants to try next, or nothing if the sweep is complete.
func (s *mutantSweep) nextBatch() (ids []int) {
	ids, s.again = s.again, nil
	wanted := batchFactor * (s.want - s.log.counted())
	for id := 0; id < len(s.all) && wanted > 0; id++ {
		if s.log.has(id) || slices.Contains(ids, id) {
			continue
		}
		ids = append(ids, id)
		wanted--
	}
	return ids
}

// work builds and tests one batch after another.
func (s *mutantSweep) work(ctx context.Context, t *tree) error {
	for ids := s.nextBatch(); len(ids) > 0; ids = s.nextBatch() {
		batch := s.compared()
		for _, id := range ids {
			batch[id] = &s.all[id]
		}
		invalid, err := t.buildBatch(ctx, batch)
		if err == nil {
			s.pool, err = t.baseline(ctx, s.f)
		}
		if err != nil {
			return err
		}
		errs := make([]error, s.f.jobs)
		var workers sync.WaitGroup
		for w := range s.f.jobs {
			workers.Go(func() { errs[w] = s.worker(ctx, *t, &ids, invalid) })
		}
		if workers.Wait(); errors.Join(errs...) != nil {
			return errors.Join(errs...)
		}
	}
	return nil
}

// take removes the next mutant from a batch, and reports false if no more is needed.
func (s *mutantSweep) take(ids *[]int) (id int, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(*ids) == 0 || s.want > 0 && s.log.counted() >= s.want && !s.log.has((*ids)[0]) {
		return 0, false
	}
	id, *ids = (*ids)[0], (*ids)[1:]
	return id, true
}

// worker has its own tree value, and shares the tree's files with the other workers.
func (s *mutantSweep) worker(ctx context.Context, t tree, ids *[]int, invalid map[int]bool) error {
	t.memory = s.f.memory
	for id, ok := s.take(ids); ok; id, ok = s.take(ids) {
		start := time.Now()
		r, err := s.try(ctx, &t, id, invalid[id])
		if err != nil {
			return err
		}
		r.seconds = time.Since(start).Seconds()
		s.mu.Lock()
		err = s.log.add(r)
		s.mu.Unlock()
		if err != nil {
			return err
		}
		fmt.Println(r.line())
	}
	return nil
}
