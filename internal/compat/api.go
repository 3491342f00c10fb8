package main

import (
	"context"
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

var (
	quotedPackage = regexp.MustCompile("`odradek/([\\w/]+)`")
	// changedPackage finds the package in a line of apidiff.
	changedPackage = regexp.MustCompile(`^[^:]*?(?:\./|package odradek/)([\w/]+)`)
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

// concernsPublic reports whether an incompatible change that apidiff reports is in a public package.
func concernsPublic(public []string, change string) bool {
	match := changedPackage.FindStringSubmatch(change)
	return match == nil || slices.Contains(public, match[1]) // an unknown format must not hide a change
}

// checkPackages compares the public packages of the two modules.
func checkPackages(ctx context.Context, r *run) error {
	public, err := publicPackages(r.repo)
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
	for line := range strings.Lines(report) {
		if change, ok := strings.CutPrefix(strings.TrimSpace(line), "- "); ok && concernsPublic(public, change) {
			r.broken("packages", "%s", change)
		}
	}
	return nil
}
