package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"math/rand/v2"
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
	jobs     int // mutants at once, each with one seed at a time
	out      string
	resume   bool
	again    string
	list     bool
	tests    bool
	memory   int64
	patience float64
}

// mutantsCommand draws mutants, runs seeds against each until an oracle fires, and writes down what became of it.
func mutantsCommand(args []string) error {
	var f mutantFlags
	set := flag.NewFlagSet("mutants", flag.ExitOnError)
	set.Uint64Var(&f.seed, "seed", 1, "seed for the random selection of mutants")
	set.IntVar(&f.count, "count", 20,
		"number of mutants to test, counting those that compile, change the binary and are reached")
	set.StringVar(&f.only, "only", "", "mutate only files with these path prefixes (comma-separated)")
	set.IntVar(&f.seeds, "seeds", 1000, "number of simulator seeds to run against each mutant")
	set.IntVar(&f.single, "single", 100, "how many of --seeds use the single profile (slow)")
	set.IntVar(&f.quorum, "quorum", 50, "how many of --seeds use the quorum profile")
	set.IntVar(&f.duel, "duel", 0,
		"how many of --seeds use the duel profile (replication, elections and log divergence)")
	set.IntVar(&f.cluster, "cluster", 50,
		"how many of --seeds use the cluster profile (slow); remaining seeds use the brief profile")
	set.IntVar(&f.jobs, "jobs", 2, "number of mutants to test in parallel")
	set.StringVar(&f.out, "out", ".mutants", "directory for results.txt and the coverage data")
	set.BoolVar(&f.resume, "resume", false,
		"resume from the results in --out, and retry mutants that survived a run with fewer seeds")
	set.StringVar(&f.again, "again", "",
		"test only the mutants with these numbers (comma-separated), whatever their earlier result")
	set.BoolVar(&f.list, "list", false, "list the selected mutants, one per line, and exit")
	set.BoolVar(&f.tests, "tests", false, "run the unit tests against mutants that no seed killed")
	set.Int64Var(&f.memory, "memory", 2<<30, "simulator memory use, in bytes, at which a mutant counts as killed")
	set.Float64Var(&f.patience, "patience", 1, "multiplier for the timeouts after which a mutant counts as hung")
	if err := set.Parse(args); err != nil {
		return err
	}
	if min(f.single, f.quorum, f.duel, f.cluster, f.brief()) < 0 || f.seeds < 1 || f.jobs < 1 || f.count < 1 {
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
	return errors.Join(runMutants(ctx, root, t, &f), t.remove())
}

// wants reports whether --only names a file.
func (f *mutantFlags) wants(name string) bool {
	return slices.ContainsFunc(strings.Split(f.only, ","), func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

func runMutants(ctx context.Context, root string, t *tree, f *mutantFlags) error {
	all, err := drawMutants(t.root, f)
	if err != nil {
		return err
	}
	log, err := openMutantLog(f, fingerprint(all))
	if err != nil {
		return err
	}
	defer log.file.Close()
	reach, err := t.coverage(ctx, f)
	if err != nil {
		return err
	}
	if err := t.buildBare(ctx); err != nil {
		return err
	}
	same, err := fileSum(filepath.Join(t.root, simulator))
	if err != nil {
		return err
	}
	digests, err := t.checkClean(ctx, f, same)
	if err != nil {
		return err
	}
	s := &mutantSweep{digests: digests, f: f, all: all, log: log, reach: reach, same: same, again: log.again(f.seeds), want: f.count}
	if f.again != "" {
		if s.again, err = parsePlaces(f.again, len(all)); err != nil {
			return err
		}
		s.want = 0
	}
	if err := s.work(ctx, root); err != nil {
		return err
	}
	if f.tests {
		if err := s.runTests(ctx, t); err != nil {
			return err
		}
	}
	fmt.Print(log.summary(f.count))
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
		all = append(all, found...)
		return err
	})
	if err == nil && len(all) == 0 {
		err = fmt.Errorf("mutants: found no code to mutate in %q", f.only)
	}
	rng := rand.New(rand.NewPCG(f.seed, 0))
	rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all, err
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

// mutantSweep hands mutants out to workers, in the order of the draw: so many that the asked number of them counts.
type mutantSweep struct {
	f     *mutantFlags
	all   []mutant
	log   *mutantLog
	reach *reach
	same  string // the sum of the simulator of the tree as it is
	want  int    // so many are to count

	digests []string // of the stages, run on the tree as it is; none: not known

	mu       sync.Mutex
	again    []int // to be tried before new ones are
	next     int
	under    int // way, of those that were not tried before
	released *sync.Cond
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

// take returns the next mutant. While those under way may be enough, it waits for them.
func (s *mutantSweep) take(ctx context.Context) (int, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.again) > 0 && ctx.Err() == nil {
		id := s.again[0]
		s.again = s.again[1:]
		return id, true
	}
	for ctx.Err() == nil {
		counted := s.log.counted()
		for s.next < len(s.all) && s.log.has(s.next) {
			s.next++
		}
		switch {
		case counted >= s.want || s.next == len(s.all):
			return 0, false
		case counted+s.under < s.want:
			s.under++
			s.next++
			return s.next - 1, true
		}
		s.released.Wait()
	}
	return 0, false
}

func (s *mutantSweep) give(r mutantResult) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.released.Broadcast()
	if !s.log.has(r.id) {
		s.under--
	}
	return s.log.add(r)
}

// work runs the workers. Each has a copy of the tree.
func (s *mutantSweep) work(ctx context.Context, root string) error {
	s.released = sync.NewCond(&s.mu)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(ctx, s.released.Broadcast)() // who waits sees that it is over
	errs := make([]error, s.f.jobs)
	var workers sync.WaitGroup
	for w := range s.f.jobs {
		workers.Go(func() {
			if errs[w] = s.worker(ctx, root); errs[w] != nil {
				cancel()
			}
		})
	}
	workers.Wait()
	return errors.Join(errs...)
}

func (s *mutantSweep) worker(ctx context.Context, root string) error {
	t, err := copyTree(root)
	if err != nil {
		return err
	}
	t.memory = s.f.memory
	t.env = []string{"GOMAXPROCS=1"}
	for id, ok := s.take(ctx); ok; id, ok = s.take(ctx) {
		start := time.Now()
		r, err := s.try(ctx, t, &s.all[id])
		if err != nil || ctx.Err() != nil {
			return errors.Join(err, ctx.Err(), t.remove())
		}
		r.id, r.seconds = id, time.Since(start).Seconds()
		if err := s.give(r); err != nil {
			return errors.Join(err, t.remove())
		}
		fmt.Println(r.line())
	}
	return errors.Join(ctx.Err(), t.remove())
}
