// Package containers runs the Docker and Testcontainers pages of the manual with the real image, under Podman. See
// design record 131.
package containers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e container-check.
var Command = harness.Command{
	Name:    "container-check",
	Usage:   "[-dist DIR] [-probe] [STEP...]",
	Summary: "Run the Docker and Testcontainers pages with the real image, under Podman",
	Help: `Builds the image, and runs the code blocks of docs/get-started/docker.md and
docs/develop/testcontainers.md. The steps are run, limits, single, resources, cluster, go and java.
Containers run in namespaces and a storage directory of their own, and no image is pulled.

Exit code 3: a program is missing, or this machine cannot start containers.`,
	Run:   run,
	Grace: harness.Grace,
}

// step is one part of the check.
type step struct {
	name    string
	prepare func(ctx context.Context, env *harness.Env, dir string) error // runs with network access; may be nil
	run     func(*engine, context.Context) error
	proves  string
}

var steps = []step{
	{"run", nil, (*engine).singleContainer, "the node runs as user 65532 and serves clients and the registry"},
	{"limits", nil, (*engine).limits, "with 256 MiB and a read-only root, all records survive stop and kill"},
	{"single", nil, (*engine).composeSingle, "clients, the registry and the console work; data survives down and up"},
	{"resources", nil, (*engine).resources, "topics and users exist at startup; a bad file stops the node"},
	{"cluster", nil, (*engine).composeCluster, "clients and the registry work; data survives down and up"},
	{"go", prepareGo, (*engine).goRecipe, "the Testcontainers recipe passes"},
	{"java", prepareJava, (*engine).javaRecipes, "the Testcontainers and Spring Boot recipes pass"},
}

const stepTimeout = 8 * time.Minute

func run(ctx context.Context, env *harness.Env) error {
	dist := env.Flags.String("dist", "", "directory with the output of scripts/package (default: build it)")
	probe := env.Flags.Bool("probe", false, "only test whether a container can start")
	names, err := env.Parse(0, len(steps))
	if err != nil {
		return err
	}
	selected := slices.DeleteFunc(slices.Clone(steps),
		func(s step) bool { return len(names) > 0 && !slices.Contains(names, s.name) })
	if len(selected) < len(names) {
		return harness.Usagef("unknown or repeated step in %s", strings.Join(names, " "))
	}
	if dir := os.Getenv(isolatedVariable); dir != "" {
		return runIsolated(ctx, env, dir, *probe, selected)
	}
	if err := isolate(ctx, env, "-probe"); err != nil || *probe {
		return err
	}
	if err := harness.Require("docker-compose",
		".ci/install gate, and add .clients/compose/bin to the PATH"); err != nil {
		return err
	}
	if *dist != "" {
		err = os.Symlink(env.Path(*dist), filepath.Join(env.Dir, "dist"))
	} else {
		_, err = env.Output(ctx, env.Tree("scripts/package"), "-for", "here", filepath.Join(env.Dir, "dist"))
	}
	for _, s := range selected {
		if err == nil && s.prepare != nil {
			err = s.prepare(ctx, env, filepath.Join(env.Dir, s.name))
		}
	}
	if err != nil {
		return err
	}
	return isolate(ctx, env, names...)
}

// runIsolated is the part of the check that runs inside the namespaces. dir is the directory of the outer process.
func runIsolated(ctx context.Context, env *harness.Env, dir string, probe bool, selected []step) error {
	e, err := startEngine(ctx, env, dir)
	if probe {
		if err == nil {
			err = e.probe(ctx)
		}
		if err != nil {
			return harness.Missingf("this machine cannot start containers: %v", err)
		}
		return nil
	}
	if err == nil {
		err = e.loadImage(ctx)
	}
	if err != nil {
		return err
	}
	var errs []error
	for _, s := range selected {
		if err := e.runStep(ctx, s); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", s.name, err))
		} else {
			fmt.Printf("%s: %s\n", s.name, s.proves)
		}
	}
	return errors.Join(errs...)
}

// runStep runs a step in its own directory, and then removes all containers and volumes.
func (e *engine) runStep(ctx context.Context, s step) error {
	e.workDir = filepath.Join(e.dir, s.name)
	if err := os.MkdirAll(e.workDir, 0o755); err != nil {
		return err
	}
	bounded, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	err := s.run(e, bounded)
	if err != nil {
		logs, _ := e.shell(ctx, `for c in $(podman ps -aq); do podman logs --names --tail 20 $c; done`)
		err = fmt.Errorf("%w\n%s", err, logs)
	}
	_, removal := e.shell(ctx, "podman rm --all --force --time 0; podman volume rm --all")
	return errors.Join(err, removal)
}
