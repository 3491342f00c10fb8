package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// plant is a break of a promise: what it does, which check must find it, and with what words.
type plant struct {
	name, check, found string
	edits              []edit
}

// edit replaces a text wherever it stands in a file, or in the Go files of a folder.
type edit struct{ path, old, new string }

// wholeTree is the path for a rename, so that the copy still compiles when another package starts to use the name.
const wholeTree = "."

// plantsFile contains every text that an edit replaces, so it never counts as a match.
const plantsFile = "internal/compat/planted.go"

var plants = []plant{
	{"a clientlib function is renamed", "packages", "EveryBroker: removed", []edit{{wholeTree, "EveryBroker",
		"AllBrokers"}}},
	{"an identifier that the examples use is renamed", "examples", "does not compile", []edit{{wholeTree,
		"ErrReject", "ErrDiscard"}}},
	{"a flag is removed", "flags", "odradek topic create --if-not-exists was removed",
		[]edit{{"internal/admin/cli/topic.go", `"if-not-exists"`, `"unless-there"`}}},
	{"a JSON key is renamed", "commands", ".replicationFactor was removed", []edit{{"internal/admin/cli/topic.go",
		`"replicationFactor"`, `"replication"`}}},
	{"an exit code is changed", "commands", "exit code 1, was 6", []edit{{"internal/admin/cli/errors.go",
		"return exitExists", "return exitFailed"}}},
	{"a metric is renamed", "node", "kafka_server_replicamanager_leadercount of type gauge was removed",
		[]edit{{"node/metrics/node.go", "replicamanager_leadercount", "replicamanager_leaders"}}},
	{"an HTTP route is removed", "node", "GET /livez returns 404, was 200", []edit{{"node/admin/admin.go",
		`{"/livez", `, `{"/alive", `}}},
	{"a configuration key is rejected", "node", "the configuration background.threads=10 is rejected",
		[]edit{{"core/config/kafkakeys.go", "\nbackground.threads INT:1.. 10", "\nbackground.threads INT:11.. 11"}}},
	{"a field of meta.properties is renamed", "data", "the current build cannot open",
		[]edit{{"disk/segment/formats/properties.go", `node.id=`, `node.number=`},
			{"disk/segment/formats/properties.go", `values["node.id"]`, `values["node.number"]`}}},
	{"a field of the producer snapshot is moved", "data", "gone: producer", []edit{{"disk/segment/formats/state.go",
		"Timestamp: record.UnixMillis(be.Uint64(p[26:]))", "Timestamp: record.UnixMillis(be.Uint64(p[34:]))"}}},
	{"a field is added to restore points", "store", "cannot use the objects of the previous release",
		[]edit{{"disk/object/backup.go", "\tc.fixed(p.Catalog[:])", "\tc.flag(&p.Partial)\n\tc.fixed(p.Catalog[:])"}}},
	{"a recorded type is renamed", "recordings", "unreadable", []edit{{wholeTree, "PartitionChangeRecord",
		"PartitionUpdateRecord"}}},
	{"a chart value is rejected", "chart", "are rejected", []edit{{chartDir + "/values.schema.json",
		`["LoadBalancer", "NodePort"]`, `["LoadBalancer"]`}}},
	{"the chart omits its disruption budget", "chart", "PodDisruptionBudget shop is missing",
		[]edit{{chartDir + "/templates/budget.yaml", "if not .odradek.operator", "if .odradek.operator"}}},
	{"the chart drops nested properties", "chart", "KAFKA_LOG_RETENTION_HOURS is , was",
		[]edit{{chartDir + "/templates/_config.tpl", "range $key, $p := .nested", "range $key, $p := dict"}}},
}

// plantAll makes each break in a copy of the tree and demands that its check finds it.
func plantAll(ctx context.Context, repo, work string, rel release, only string) error {
	// With -trimpath, the copies share their compiled packages.
	if err := os.Setenv("GOFLAGS", os.Getenv("GOFLAGS")+" -trimpath"); err != nil {
		return err
	}
	released, err := extract(ctx, repo, rel, filepath.Join(work, rel.commit))
	if err != nil {
		return err
	}
	var missed []error
	for i, p := range plants {
		if only != "" && p.check != only {
			continue
		}
		dir := filepath.Join(work, fmt.Sprintf("planted-%d", i))
		if err := copyTree(ctx, repo, dir); err != nil {
			return err
		}
		if err := p.make(dir); err != nil {
			return err
		}
		r := &run{repo: repo, released: released, latest: true,
			today: &tree{name: "the modified", dir: dir, out: filepath.Join(dir,
				".out")}, work: filepath.Join(work, fmt.Sprintf("run-%d", i))}
		found, err := hold(ctx, r, p.check)
		if err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
		how := "MISSED"
		for _, f := range found {
			if strings.Contains(f.text, p.found) {
				how = "found: " + f.String()
				break
			}
		}
		fmt.Printf("  %s: %s\n", p.name, how)
		if how == "MISSED" {
			missed = append(missed, fmt.Errorf("not detected: %s: expected %q, found %v", p.name, p.found, found))
		}
		if err := os.RemoveAll(dir); err != nil {
			return err
		}
	}
	return errors.Join(missed...)
}

// copyTree copies what git knows of a tree and what it would take.
func copyTree(ctx context.Context, from, to string) error {
	if err := os.MkdirAll(to, 0o755); err != nil {
		return err
	}
	_, err := output(ctx, from, "bash", "-o", "pipefail", "-c", `git ls-files -z --cached --others --exclude-standard | tar --null --ignore-failed-read -T - -c | tar -x -C "$1"`, "copy", to)
	return err
}

// matches returns the contents of the files under root that the edit changes, by path.
func (e edit) matches(root string) (map[string]string, error) {
	start, texts := filepath.Join(root, e.path), map[string]string{}
	err := filepath.WalkDir(start, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && path != start && strings.HasPrefix(d.Name(), "."):
			return fs.SkipDir
		case d.IsDir(), path != start && !strings.HasSuffix(path, ".go"), path == filepath.Join(root, plantsFile):
			return nil
		}
		text, err := os.ReadFile(path)
		if strings.Contains(string(text), e.old) {
			texts[path] = string(text)
		}
		return err
	})
	if err == nil && len(texts) == 0 {
		err = fmt.Errorf("%s no longer contains %q: update the planted change", e.path, e.old)
	}
	return texts, err
}

func (p *plant) make(dir string) error {
	for _, e := range p.edits {
		texts, err := e.matches(dir)
		if err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
		for path, text := range texts {
			if err := os.WriteFile(path, []byte(strings.ReplaceAll(text, e.old, e.new)), 0o644); err != nil {
				return err
			}
		}
	}
	return nil
}
