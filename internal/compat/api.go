package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// The page that lists the public packages, and the heading of that list.
const (
	publicPage    = "docs/operations/upgrade.md"
	publicHeading = "\n### Public Go packages\n"
)

// publicOnlyReleases guarantee nothing outside the public packages.
var publicOnlyReleases = []string{"f86c9a9", "331ee23", "cc21c4b2"}

var (
	quotedPackage = regexp.MustCompile("`odradek/([\\w/]+)`")
	// changedPackage finds the package in a line of apidiff.
	changedPackage = regexp.MustCompile(`^[^:]*?(?:\./|package odradek/)([\w/]+)`)
	// nameOrSignature matches the changes that are forbidden in every importable package.
	nameOrSignature = regexp.MustCompile(`: (removed$|changed )`)
)

// publicPackages returns the published list, relative to the module.
func publicPackages(repo string) (packages []string, err error) {
	page, err := os.ReadFile(filepath.Join(repo, publicPage))
	if err != nil {
		return nil, err
	}
	_, section, _ := strings.Cut(string(page), publicHeading)
	section, _, _ = strings.Cut(section, "\n#")
	for _, match := range quotedPackage.FindAllStringSubmatch(section, -1) {
		packages = append(packages, match[1])
	}
	if len(packages) == 0 {
		return nil, fmt.Errorf("%s lists no package under %q", publicPage, strings.TrimSpace(publicHeading))
	}
	return packages, nil
}

// apiRules decides which of the incompatible changes that apidiff reports are forbidden.
type apiRules struct {
	public     []string
	importable []string // the packages that must keep their names and signatures, unless they are below sim
}

func (a apiRules) forbids(change string) bool {
	match := changedPackage.FindStringSubmatch(change)
	if match == nil {
		return true // an unknown format must not hide a change
	}
	pkg := match[1]
	return slices.Contains(a.public, pkg) ||
		slices.Contains(a.importable, pkg) && !strings.HasPrefix(pkg+"/", "sim/") && nameOrSignature.MatchString(change)
}

func apiRulesOf(ctx context.Context, r *run) (rules apiRules, err error) {
	rules.public, err = publicPackages(r.repo)
	if err != nil || slices.Contains(publicOnlyReleases, r.released.commit) {
		return rules, err
	}
	list, err := output(ctx, r.released.dir, "go", "list", "-buildvcs=false", "-f",
		`{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}{{end}}`, "./...")
	for path := range strings.FieldsSeq(list) {
		rules.importable = append(rules.importable, strings.TrimPrefix(path, "odradek/"))
	}
	return rules, err
}

// checkPackages compares the exported API of the two modules. apidiff ignores internal packages.
func checkPackages(ctx context.Context, r *run) error {
	rules, err := apiRulesOf(ctx, r)
	if err != nil {
		return err
	}
	tool, err := output(ctx, r.repo, "go", "tool", "-modfile=scripts/tools.mod", "-n", "apidiff")
	if err != nil {
		return err
	}
	tool, old := strings.TrimSpace(tool), filepath.Join(r.work, "released.export")
	if _, err := output(ctx, r.released.dir, tool, "-m", "-w", old, "odradek"); err != nil {
		return err
	}
	report, err := output(ctx, r.today.dir, tool, "-m", "-incompatible", old, "odradek")
	if err != nil {
		return err
	}
	var changes []string
	for line := range strings.Lines(report) {
		if change, ok := strings.CutPrefix(strings.TrimSpace(line), "- "); ok {
			changes = append(changes, change)
		}
	}
	changes, err = allowForMoves(ctx, r, rules, changes)
	for _, change := range changes {
		if rules.forbids(change) {
			r.broken("packages", "%s", change)
		}
	}
	return err
}

// allowForMoves applies movedAPI to each importable package that is not public. The types of a public package must not
// move, because only apidiff checks that they stay comparable and that their interfaces gain no methods.
func allowForMoves(ctx context.Context, r *run, rules apiRules, changes []string) ([]string, error) {
	released, errReleased := importerOf(ctx, r.released)
	today, errToday := importerOf(ctx, r.today)
	err := errors.Join(errReleased, errToday)
	for _, pkg := range rules.importable {
		if err == nil && !isInternal(pkg) && !slices.Contains(rules.public, pkg) {
			changes, err = movedAPI{released, today}.compare(pkg, changes)
		}
	}
	return changes, err
}
