package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"odradek/internal/testkit/need"
)

const (
	chartDir = "internal/packages/files/chart"
	// valuesDir has a file for the latest release. Each line is a set of Helm values that worked with that release's
	// chart.
	valuesDir = "internal/compat/values"
)

var (
	brokerVariable       = regexp.MustCompile(`\{name: (KAFKA_[^,]+), value: (".*")\}`)
	dataDeletingProperty = regexp.MustCompile(`RETENTION|CLEANUP_POLICY`)
	kindAndName          = regexp.MustCompile(`(?m)^kind: (\w+)\nmetadata:\s+\{?name: "?([^",}\n]+)`)
	operatorPattern      = regexp.MustCompile(`operator\.odradek|-operator|_OPERATOR|resource-policy|OnDelete`)
)

// checkChart renders the stored values of a release with its chart and with the current one. The current chart must
// accept them and pass the same properties to the nodes, and an upgrade must not add a property that deletes data. The
// current chart must also render the same resources, and those of the operator only if the release did.
func checkChart(ctx context.Context, r *run) error {
	if _, err := exec.LookPath("helm"); err != nil {
		fmt.Println(need.MissingPrefix + "the comparison of the charts needs helm")
		return nil
	}
	old, oldErr := copyChart(r.released, filepath.Join(r.work, "chart-released"))
	now, err := copyChart(r.today, filepath.Join(r.work, "chart-current"))
	if err = errors.Join(oldErr, err); err != nil {
		return err
	}
	defaults, _, err := old.render(ctx, "{}")
	if err != nil {
		return err
	}
	return eachLine(filepath.Join(r.repo, valuesDir, r.released.commit+".txt"), func(values string) error {
		before, oldManifests, err := old.render(ctx, values)
		if err != nil {
			return fmt.Errorf("the released chart rejects %s: %w", values, err)
		}
		installed, manifests, err := now.render(ctx, values)
		upgraded, _, upgradeErr := now.render(ctx, values, "--is-upgrade")
		if err = errors.Join(err, upgradeErr); err != nil {
			r.broken("chart", "the values %s are rejected: %s", values, strings.Join(strings.Fields(err.Error()), " "))
			return nil
		}
		for _, problem := range compareResources(oldManifests, manifests) {
			r.broken("chart", "with the values %s, %s", values, problem)
		}
		for _, name := range slices.Sorted(maps.Keys(before)) {
			if was := before[name]; was != defaults[name] && was != installed[name] {
				r.broken("chart", "with the values %s, %s is %s, was %s", values, name, installed[name], was)
			}
		}
		for name, value := range upgraded {
			if dataDeletingProperty.MatchString(name) && before[name] == "" {
				r.broken("chart", "with the values %s, an upgrade sets %s to %s", values, name, value)
			}
		}
		return nil
	})
}

// resourcesOf returns the lines of each resource in manifests, by kind and name.
func resourcesOf(manifests string) map[string][]string {
	resources := map[string][]string{}
	for document := range strings.SplitSeq("\n"+manifests, "\n---") {
		if match := kindAndName.FindStringSubmatch(document); match != nil {
			resources[match[1]+" "+match[2]] = strings.Split(strings.TrimSpace(document), "\n")
		}
	}
	return resources
}

// compareResources lists the released resources and lines that are missing from the current manifests. New lines are
// allowed, unless they belong to the operator.
func compareResources(released, current string) (problems []string) {
	before, after := resourcesOf(released), resourcesOf(current)
	if before["StatefulSet shop"] == nil && before["OdradekCluster shop"] == nil {
		problems = append(problems, "the released manifests have no StatefulSet in the expected form")
	}
	for _, name := range slices.Sorted(maps.Keys(before)) {
		lost := slices.IndexFunc(before[name], func(line string) bool {
			return !slices.Contains(after[name], line) && !strings.HasPrefix(strings.TrimSpace(line), "#")
		})
		if after[name] == nil {
			problems = append(problems, "the "+name+" is missing")
		} else if lost >= 0 {
			problems = append(problems, "the "+name+" lacks "+strings.TrimSpace(before[name][lost]))
		}
	}
	if trace := operatorPattern.FindString(current); trace != "" && !operatorPattern.MatchString(released) {
		problems = append(problems, "the manifests contain "+trace+" although the operator is disabled")
	}
	return problems
}

// chart is the directory of a Helm chart.
type chart string

// copyChart copies the chart of a tree, and gives it a version as the packager does.
func copyChart(t *tree, dir string) (chart, error) {
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(t.dir, chartDir))); err != nil {
		return "", err
	}
	path := filepath.Join(dir, "Chart.yaml")
	text, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	return chart(dir), os.WriteFile(path, []byte(strings.ReplaceAll(string(text), "SEMANTIC", "0.1.0")), 0o644)
}

// render returns the variables that configure the nodes, and the manifests.
func (c chart) render(ctx context.Context, values string, flags ...string) (map[string]string, string, error) {
	file := string(c) + "-values.yaml"
	if err := os.WriteFile(file, []byte(values), 0o644); err != nil {
		return nil, "", err
	}
	manifests, err := output(ctx, filepath.Dir(file), "helm", append([]string{"template", "shop",
		filepath.Base(string(c)), "--set=clusterId=RxHNQsgnSI2RAZrc8Zo57w", "--values=" + filepath.Base(file)},
		flags...)...)
	variables := map[string]string{}
	for _, match := range brokerVariable.FindAllStringSubmatch(manifests, -1) {
		variables[match[1]] = match[2]
	}
	if err == nil && len(variables) == 0 {
		err = errors.New("the manifests have no KAFKA_ variable in the expected form")
	}
	return variables, manifests, err
}
