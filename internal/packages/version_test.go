package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
	"odradek/node/buildinfo"
)

// datedVersion is the version in the packages of the release 0.5.0.
const datedVersion = "0.20270101155540.f308692109"

// writePackage builds a package into a temporary file, and returns its path.
func writePackage(t *testing.T, name string, build func() ([]byte, error)) string {
	t.Helper()
	dir := t.TempDir()
	if err := outputDir(dir).put(name, build); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, name)
}

func mustRun(t *testing.T, program string, args ...string) string {
	t.Helper()
	need.Tool(t, program)
	out, err := exec.Command(program, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %q: %v: %s", program, args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// releaseWithoutGit returns the current release, as a source tree without git builds it.
func releaseWithoutGit(t *testing.T) *release {
	t.Helper()
	t.Chdir(t.TempDir())
	r := &release{version: buildinfo.Number, arch: "amd64", binary: []byte("program")}
	if err := r.readCommit(); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestDebianPackageUpgradesADatedVersion(t *testing.T) {
	path := writePackage(t, "odradek.deb", releaseWithoutGit(t).deb)
	mustRun(t, "dpkg", "--compare-versions", mustRun(t, "dpkg-deb", "--field", path, "Version"), "gt", datedVersion)
}

// An image of an earlier release may lack the commands of the preflight Job.
func TestChartTreatsADatedImageAsOlder(t *testing.T) {
	need.Slow(t) // the default run does not need helm
	path := writePackage(t, "odradek.tgz", releaseWithoutGit(t).chart)
	t.Setenv("KUBECONFIG", os.DevNull)
	for tag, want := range map[string]bool{datedVersion: false, "0.20261231000000.331ee23": false, "0.5.0": false,
		buildinfo.Number: true, "0.100.0": true} {
		manifests := mustRun(t, "helm", "template", path, "--set-string", "clusterId=shop,image.tag="+tag)
		if got := strings.Contains(manifests, "kind: Job"); got != want {
			t.Errorf("the tag %s gives a preflight Job: %t, want %t", tag, got, want)
		}
	}
}

func TestManualListsEveryRelease(t *testing.T) {
	page, err := os.ReadFile("../../docs/operations/upgrade.md")
	if err != nil {
		t.Fatal(err)
	}
	list, err := os.ReadFile("../compat/released.txt")
	if err != nil {
		t.Fatal(err)
	}
	rows := []string{"\n| " + buildinfo.Get().Version + " | "}
	for _, m := range regexp.MustCompile(`(?m)^(\w+)\t(\S+)`).FindAllStringSubmatch(string(list), -1) {
		rows = append(rows, " | `"+m[1]+"` | "+strings.ReplaceAll(m[2], ",", ", ")+" |\n")
	}
	if len(rows) == 1 {
		t.Fatal("released.txt lists no release")
	}
	for _, row := range rows {
		if !strings.Contains(string(page), row) {
			t.Errorf("the table of releases lacks %q", row)
		}
	}
}

// Readers copy these commands and files, so another number would label this release as a different one.
func TestExamplesUseTheReleaseNumber(t *testing.T) {
	numbers := regexp.MustCompile(`(?:odradek[:-]|-version |odradek-test</artifactId><version>)(\d+\.\d+\.\d+)`)
	for _, page := range []string{"get-started/docker.md", "develop/test-broker.md", "examples/compose-single.yaml",
		"examples/compose-cluster.yaml", "develop/testcontainers.md"} {
		text, err := os.ReadFile("../../docs/" + page)
		if err != nil {
			t.Fatal(err)
		}
		matches := numbers.FindAllStringSubmatch(string(text), -1)
		if len(matches) == 0 {
			t.Errorf("%s names no release", page)
		}
		for _, match := range matches {
			if match[1] != buildinfo.Number {
				t.Errorf("%s contains %q, but this release is %s", page, match[0], buildinfo.Number)
			}
		}
	}
}
