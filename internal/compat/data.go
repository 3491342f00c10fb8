package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"odradek/internal/base/freeport"
)

const witnessPackage = "./internal/compat/witness"

// directory is a way in which the released main leaves its data behind.
type directory struct {
	name    string
	nodes   int
	dirs    int // log directories of a single node
	signal  syscall.Signal
	rolling bool // today's programs replace the released ones node by node
	short   bool // part of the short form
}

var directories = []directory{
	{name: "one node, three log directories, kill -9", nodes: 1, dirs: 3, signal: syscall.SIGKILL, short: true},
	{name: "one node, graceful shutdown", nodes: 1, dirs: 1, signal: syscall.SIGTERM},
	{name: "three nodes, rolling upgrade", nodes: 3, signal: syscall.SIGTERM, rolling: true, short: true},
	{name: "three nodes, kill -9", nodes: 3, signal: syscall.SIGKILL},
}

// checkData has the released main fill directories and today's open them: every record, offset and setting is the same, and goes on being so.
func checkData(ctx context.Context, r *run) error {
	errs := make(chan error)
	running := 0
	for i, d := range directories {
		if !d.short && !r.whole {
			continue
		}
		running++
		go func() {
			if err := openOlder(ctx, r, &d, filepath.Join(r.work, fmt.Sprintf("data-%d", i))); err != nil {
				errs <- fmt.Errorf("%s: %w", d.name, err)
				return
			}
			errs <- nil
		}()
	}
	var failed error
	for range running {
		failed = errors.Join(failed, <-errs)
	}
	return failed
}

// upgrade is one directory on its way from the released main to today's.
type upgrade struct {
	*run
	of              *directory
	nodes           []*node
	old, new        string // programs
	witness         string
	replicas, where string
}

func openOlder(ctx context.Context, r *run, d *directory, dir string) error {
	u := &upgrade{run: r, of: d}
	var err error
	if u.old, err = r.released.program(ctx, "."); err != nil {
		return err
	}
	if u.new, err = r.today.program(ctx, "."); err != nil {
		return err
	}
	if u.witness, err = r.today.program(ctx, witnessPackage); err != nil {
		return err
	}
	if d.nodes == 1 {
		var n *node
		n, err = single(dir, d.dirs)
		u.nodes, u.replicas = []*node{n}, "1"
	} else {
		u.nodes, err = three(dir)
		u.replicas = "3"
	}
	if err != nil {
		return err
	}
	u.where = bootstrap(u.nodes)
	defer func() { _ = endAll(syscall.SIGKILL, u.nodes...) }()
	return u.through(ctx)
}

// through fills the directory with the released main, goes over to today's, writes more, and has that opened again.
func (u *upgrade) through(ctx context.Context) error {
	if err := serve(ctx, u.old, u.nodes...); err != nil {
		return fmt.Errorf("previous release: %w", err)
	}
	if _, err := output(ctx, ".", u.witness, "fill", "-bootstrap", u.where, "-replicas", u.replicas); err != nil {
		return err
	}
	before, err := u.read(ctx)
	if err != nil {
		return fmt.Errorf("previous release: %w", err)
	}
	if len(before) < 1000 {
		return fmt.Errorf("the witness program printed only %d lines, too few for a meaningful check", len(before))
	}
	u.refuses(ctx, u.new, "the current build, started while the previous release is running,")
	if err := u.replace(ctx); err != nil {
		u.broken("data", "%s: the current build cannot open the previous release's data: %v", u.of.name, err)
		return nil
	}
	after, err := u.read(ctx)
	if err != nil {
		u.broken("data", "%s: cannot read the data that the previous release stored: %v", u.of.name, err)
		return nil
	}
	u.compare(before, after)
	u.refuses(ctx, u.old, "the previous release, started while the current build is running,")
	if _, err := output(ctx, ".", u.witness, "more", "-bootstrap", u.where); err != nil {
		u.broken("data", "%s: cannot produce more records after the upgrade: %v", u.of.name, err)
		return nil
	}
	return u.again(ctx, after)
}

// replace ends the released nodes and starts today's.
func (u *upgrade) replace(ctx context.Context) error {
	if !u.of.rolling {
		if err := endAll(u.of.signal, u.nodes...); err != nil {
			return err
		}
		return u.serveAll(ctx)
	}
	for _, n := range u.nodes {
		if err := end(n, u.of.signal); err != nil {
			return err
		}
		if err := serve(ctx, u.new, n); err != nil {
			return err
		}
		if _, err := output(ctx, ".", u.witness, "await", "-bootstrap", u.where); err != nil {
			return err
		}
	}
	return nil
}

// serveAll starts all nodes with the current build. A node can be ready before the others know that.
func (u *upgrade) serveAll(ctx context.Context) error {
	err := serve(ctx, u.new, u.nodes...)
	if err == nil && len(u.nodes) > 1 {
		_, err = output(ctx, ".", u.witness, "await", "-bootstrap", u.where)
	}
	return err
}

// refuses demands that a program does not start on the directories of a node alone while that one runs, and says why.
func (u *upgrade) refuses(ctx context.Context, program, what string) {
	if len(u.nodes) > 1 {
		return
	}
	at, err := freeport.Addresses(2)
	if err != nil {
		u.broken("data", "%s: %v", u.of.name, err)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	args := u.nodes[0].Args()
	args = append(args, "--set", "listeners=PLAINTEXT://"+at[0], "--set", "admin.listener="+at[1])
	out, err := exec.CommandContext(ctx, program, args...).CombinedOutput()
	if err == nil || ctx.Err() != nil || !bytes.Contains(out, []byte("in use by another process")) {
		u.broken("data", "%s: %s does not reject the locked directory: %v: %s", u.of.name, what, err, out)
	}
}

// again ends today's nodes, in the way that the released ones were not ended, and has them open what is now of two makers.
func (u *upgrade) again(ctx context.Context, first []string) error {
	mixed, err := u.read(ctx)
	if err == nil {
		other := map[syscall.Signal]syscall.Signal{syscall.SIGKILL: syscall.SIGTERM, syscall.SIGTERM: syscall.SIGKILL}
		err = endAll(other[u.of.signal], u.nodes...)
	}
	if err == nil {
		err = u.serveAll(ctx)
	}
	if err != nil {
		u.broken("data", "%s: after producing more records: %v", u.of.name, err)
		return nil
	}
	after, err := u.read(ctx)
	if err != nil {
		u.broken("data", "%s: after producing more records and restarting: %v", u.of.name, err)
		return nil
	}
	u.compare(mixed, after)
	records := func(lines []string) []string {
		return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return !strings.HasPrefix(line, "record ") })
	}
	u.compareLines(records(first), records(after), true)
	return nil
}

// byBroker are configs that topics have from their broker. The witness gives one broker another
// log.segment.bytes than the others, and any of them may answer it.
var byBroker = regexp.MustCompile(`^config topic \S+ segment\.bytes="\d+" (DYNAMIC_BROKER|DEFAULT)_CONFIG$`)

// read is what the witness sees, sorted: partitions come in any order.
func (u *upgrade) read(ctx context.Context) ([]string, error) {
	text, err := output(ctx, ".", u.witness, "read", "-bootstrap", u.where)
	if err != nil {
		return nil, err
	}
	lines := strings.Split(strings.TrimSpace(text), "\n")
	if len(u.nodes) > 1 {
		lines = slices.DeleteFunc(lines, byBroker.MatchString)
	}
	if !u.latest { // a default is behavior, and not stored data
		lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasSuffix(line, " DEFAULT_CONFIG") })
	}
	slices.Sort(lines)
	seen := filepath.Join(filepath.Dir(u.nodes[0].File), fmt.Sprintf("seen-%d", len(lines)))
	return lines, os.WriteFile(seen, []byte(text), 0o644)
}

// grows reports whether lines of this kind may be added by a newer main or by a restart.
func grows(line string) bool {
	return strings.HasPrefix(line, "config ") || strings.HasPrefix(line, "epoch ")
}

// compare tells of lines that are gone, and of those that should not have come.
func (u *upgrade) compare(before, after []string) { u.compareLines(before, after, false) }

func (u *upgrade) compareLines(before, after []string, mayGrow bool) {
	tell := func(what string, lines []string) {
		const most = 3 // of a kind: one wrong field may change thousands of lines
		told := map[string]int{}
		for _, line := range lines {
			kind, _, _ := strings.Cut(line, " ")
			if told[kind]++; told[kind] <= most {
				u.broken("data", "%s: %s: %s", u.of.name, what, line)
			}
		}
	}
	tell("gone", missing(before, after))
	if !mayGrow {
		tell("new", slices.DeleteFunc(missing(after, before), grows))
	}
}

// missing are the lines of a that are not in b, both sorted.
func missing(a, b []string) (out []string) {
	for _, line := range a {
		if _, ok := slices.BinarySearch(b, line); !ok {
			out = append(out, line)
		}
	}
	return out
}
