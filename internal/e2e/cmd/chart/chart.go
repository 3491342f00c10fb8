// Package chart checks the Helm chart.
package chart

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"odradek/internal/e2e/cmd/beside"
	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e chart-check.
var Command = harness.Command{
	Name:    "chart-check",
	Usage:   "CHART [BINARY]",
	Summary: "Lint and render the Helm chart, and simulate an upgrade",
	Help: `Checks the Helm chart that scripts/package builds. It runs helm lint, and decodes the output of helm
template with the Kubernetes API types, with and without secrets.

With BINARY, it also simulates helm install and helm upgrade under load, with local processes as
pods. The simulation uses TLS, users and a configuration change.

Exit code 3: helm is missing.`,
	Run:           run,
	Grace:         harness.Grace,
	KeepOnFailure: true,
}

const secrets = "tls.secret=certificate,users.secret=users"

// valid are the values that must render, by the name of the resulting manifest.
var valid = []struct{ name, values string }{
	{"plain", "replicas=3"},
	{"small", "replicas=1,tls.secret=certificate,storage.className=fast,metrics.annotations=false,image.tag=2"},
	{"install", secrets},
	{"upgrade", secrets + `,config.num\.partitions=7`},
}

// invalid are the values that the chart must reject.
var invalid = []string{"replicas=3", "clusterId=c,users.secret=users", "clusterId=c,replicas=0"}

func run(ctx context.Context, env *harness.Env) error {
	args, err := env.Parse(1, 2)
	if err != nil {
		return err
	}
	chart, binary := env.Path(args[0]), ""
	if len(args) == 2 {
		if binary, err = env.Binary(args[1]); err != nil {
			return err
		}
	}
	if err := harness.Require("helm", "micromamba install -c conda-forge kubernetes-helm"); err != nil {
		return err
	}
	if err := render(ctx, env, chart); err != nil {
		return err
	}
	for _, values := range invalid {
		if exec.CommandContext(ctx, "helm", "template", "odradek", chart, "--set", values).Run() == nil {
			return fmt.Errorf("the chart accepts the invalid values %s", values)
		}
	}
	if err := checkNumbers(ctx, env, chart); err != nil {
		return err
	}
	fmt.Println("the chart passes helm lint, and its manifests match the Kubernetes API types")
	if binary == "" {
		return nil
	}
	return beside.UpgradeChart(ctx, binary, env.Dir, env.Dir)
}

// render lints the chart with each valid set of values, and writes and decodes its manifest.
func render(ctx context.Context, env *harness.Env, chart string) error {
	decoder := filepath.Join(env.Dir, "types")
	if err := env.Build(ctx, env.Tree("internal/packages/kubernetes"), decoder); err != nil {
		return err
	}
	for _, v := range valid {
		set, file := "clusterId=4L6g3nShT-eMCtK--X86sw,"+v.values, filepath.Join(env.Dir, v.name+".yaml")
		if err := env.Command(ctx, "helm", "lint", "--strict", "--quiet", chart, "--set", set).Run(); err != nil {
			return fmt.Errorf("helm lint with %s: %w", v.values, err)
		}
		manifest, err := env.Output(ctx, "helm", "template", "odradek-play", chart, "--namespace", "shop", "--set", set)
		if err != nil {
			return fmt.Errorf("helm template with %s: %w", v.values, err)
		}
		if err := os.WriteFile(file, []byte(manifest+"\n"), 0o644); err != nil {
			return err
		}
		if err := env.Command(ctx, decoder, file).Run(); err != nil {
			return fmt.Errorf("decoding the manifest for %s: %w", v.values, err)
		}
	}
	return nil
}

// checkNumbers verifies that the chart does not reformat numeric settings, such as to 6.048e+08.
func checkNumbers(ctx context.Context, env *harness.Env, chart string) error {
	file := filepath.Join(env.Dir, "numbers")
	values := "config: {log.retention.ms: 604800000, log.cleaner.min.cleanable.ratio: 0.25}\n"
	if err := os.WriteFile(file, []byte(values), 0o644); err != nil {
		return err
	}
	manifest, err := env.Output(ctx, "helm", "template", "odradek", chart, "--set", "clusterId=c", "--values", file)
	if err != nil {
		return fmt.Errorf("helm template with numeric settings: %w", err)
	}
	for _, want := range []string{`RETENTION_MS, value: "604800000"`, `RATIO, value: "0.25"`} {
		if n := strings.Count(manifest, want); n != 1 {
			return fmt.Errorf("the manifest contains %s %d times, expected once", want, n)
		}
	}
	return nil
}
