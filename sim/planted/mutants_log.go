package main

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// mutantResult is a line of results.txt.
type mutantResult struct {
	id                      int // its place in the draw
	place, operator, change string
	fate, by, seed          string // of what is not dead, seed says how many were run
	seconds                 float64
	test, testKind          string // the first Go test that has killed it, and its generated.Kind
}

// counts reports whether the mutant belongs to the sample, whether or not a seed reaches it.
func (r *mutantResult) counts() bool { return r.fate != fateNoBuild }

// killed reports whether a seed or a test detects the mutant.
func (r *mutantResult) killed() bool { return r.fate == fateDead || r.test != "" }

func (r *mutantResult) line() string {
	return strings.Join([]string{strconv.Itoa(r.id), r.place, r.operator, r.change, r.fate, r.by, r.seed,
		fmt.Sprintf("%.1f", r.seconds), r.test, r.testKind}, "\t")
}

func parseMutantResult(line string) (r mutantResult, err error) {
	f := strings.Split(line, "\t")
	if len(f) != 10 {
		return r, fmt.Errorf("result line %q has %d fields, expected 10", line, len(f))
	}
	r = mutantResult{place: f[1], operator: f[2], change: f[3], fate: f[4], by: f[5], seed: f[6],
		test: f[8], testKind: f[9]}
	var errSeconds error
	r.id, err = strconv.Atoi(f[0])
	r.seconds, errSeconds = strconv.ParseFloat(f[7], 64)
	return r, errors.Join(err, errSeconds)
}

// mutantLog is results.txt, which grows by a line for each mutant. Of one that is there twice the later line counts.
type mutantLog struct {
	file    *os.File
	results map[int]mutantResult
}

// openMutantLog begins a file of results, or goes on with one of the same draw.
func openMutantLog(f *mutantFlags, head string) (*mutantLog, error) {
	path := filepath.Join(f.out, "results.txt")
	l := &mutantLog{results: map[int]mutantResult{}}
	err := os.MkdirAll(f.out, 0o755)
	if err == nil && f.resume {
		err = l.read(path, head)
	}
	if err == nil && len(l.results) == 0 {
		err = os.WriteFile(path, []byte(head+"\n"), 0o644)
	}
	if err != nil {
		return nil, err
	}
	l.file, err = os.OpenFile(path, os.O_APPEND|os.O_WRONLY, 0o644)
	return l, err
}

func (l *mutantLog) read(path, head string) error {
	file, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	if lines.Scan(); lines.Text() != head {
		return fmt.Errorf("%s was written for a different tree or mutant selection: its header is %q, expected %q",
			path, lines.Text(), head)
	}
	for lines.Scan() {
		r, err := parseMutantResult(lines.Text())
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		l.results[r.id] = r
	}
	return lines.Err()
}

func (l *mutantLog) has(id int) bool { _, ok := l.results[id]; return ok }

// again returns those that fewer seeds did not kill.
func (l *mutantLog) again(seeds int) (ids []int) {
	for _, r := range l.inOrder() {
		if n, err := strconv.Atoi(r.seed); (r.fate == fateSurvived || r.fate == fateUnseen || r.fate == fateNotReached) && (err != nil || n < seeds) {
			ids = append(ids, r.id)
		}
	}
	return ids
}

func (l *mutantLog) add(r mutantResult) error {
	l.results[r.id] = r
	_, err := fmt.Fprintln(l.file, r.line())
	return err
}

func (l *mutantLog) counted() (n int) {
	for _, r := range l.results { // any order: counted
		if r.counts() {
			n++
		}
	}
	return n
}

func (l *mutantLog) inOrder() []mutantResult {
	var all []mutantResult
	for _, r := range l.results { // any order: sorted below
		all = append(all, r)
	}
	slices.SortFunc(all, func(a, b mutantResult) int { return cmp.Compare(a.id, b.id) })
	return all
}

// summary lists the survivors among the first count mutants of the draw, and counts what has killed the others.
func (l *mutantLog) summary(count int) (text string) {
	var all, bySeeds, byGenerated, byAny int
	for _, r := range l.inOrder() {
		if !r.counts() || all == count {
			continue
		}
		switch all++; {
		case r.fate == fateDead:
			bySeeds++
		case r.testKind != "":
			byGenerated++
		case r.test != "":
			byAny++
		default:
			text += r.line() + "\n"
		}
	}
	byGenerated += bySeeds
	byAny += byGenerated
	return text + fmt.Sprintf("%d mutants: seeds kill %d (%.0f%%), with the generated tests %d (%.0f%%), with all "+
		"tests %d (%.0f%%)\n", all, bySeeds, percent(bySeeds, all), byGenerated, percent(byGenerated, all), byAny,
		percent(byAny, all))
}

func percent(part, of int) float64 { return 100 * float64(part) / float64(max(of, 1)) }
