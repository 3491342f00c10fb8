package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
)

// checkNode compares what a running node shows to others than clients: routes and metrics; and which configuration it takes.
func checkNode(ctx context.Context, r *run) error {
	old, now, err := r.pair(ctx, "node")
	if err != nil {
		return err
	}
	defer func() { _ = endAll(syscall.SIGKILL, old, now) }()
	witness, err := r.today.program(ctx, witnessPackage)
	if err != nil {
		return err
	}
	for _, n := range []*node{old, now} { // metrics of topics, and errors, need some
		if _, err := output(ctx, ".", witness, "fill", "-bootstrap", n.Clients); err != nil {
			if n == now {
				r.broken("node", "a program built from the previous release fails: %v", err)
				return nil
			}
			return err
		}
	}
	if err := checkRoutes(ctx, r, old, now); err != nil {
		return err
	}
	for _, route := range []string{"/metrics", "/metrics/detail"} {
		before, err := metricsOf(ctx, old, route)
		if err != nil {
			return err
		}
		after, err := metricsOf(ctx, now, route)
		if err != nil {
			return err
		}
		if len(before) < 10 {
			return fmt.Errorf("%s has only %d series, too few for a meaningful check", route, len(before))
		}
		for _, m := range missingFrom(before, after) {
			r.broken("node", "%s: the metric %s was removed", route, m)
		}
	}
	return checkKeys(ctx, r)
}

// routeOf matches every string that may be a route, because some routes are registered in a loop.
var routeOf = regexp.MustCompile(`"(?:GET )?(/[^"%\s]*)"`)

// slow are routes that measure for a while.
var slow = []string{"/debug/pprof/profile", "/debug/pprof/trace"}

// checkRoutes asks both nodes for every route that the released source registers.
func checkRoutes(ctx context.Context, r *run, old, now *node) error {
	files, err := filepath.Glob(filepath.Join(r.released.dir, "node/admin/*.go"))
	if err != nil {
		return err
	}
	var routes []string
	for _, file := range slices.DeleteFunc(files, func(f string) bool { return strings.HasSuffix(f, "_test.go") }) {
		text, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		for _, m := range routeOf.FindAllStringSubmatch(string(text), -1) {
			routes = append(routes, m[1])
		}
	}
	if len(routes) < 5 {
		return fmt.Errorf("found only %d routes in node/admin, too few for a meaningful check", len(routes))
	}
	for _, route := range routes {
		if slices.Contains(slow, route) {
			route += "?seconds=1"
		}
		before, _, err := old.Get(ctx, route)
		if err != nil {
			return err
		}
		if after, _, err := now.Get(ctx, route); err != nil {
			return err
		} else if after != before && before != http.StatusNotFound {
			r.broken("node", "GET %s returns %d, was %d", route, after, before)
		}
	}
	return nil
}

var (
	metricType  = regexp.MustCompile(`^# TYPE (\S+) (\S+)`)
	metricLine  = regexp.MustCompile(`^(\w+)(?:\{(.*)\})? `)
	metricLabel = regexp.MustCompile(`(\w+)="(?:[^"\\]|\\.)*"`)
)

// metricsOf are the names of a node's metrics, with their types and the names of their labels.
func metricsOf(ctx context.Context, n *node, route string) (out []string, err error) {
	status, text, err := n.Get(ctx, route)
	if err != nil || status != 200 {
		return nil, fmt.Errorf("GET %s: status %d, %w", route, status, err)
	}
	for line := range strings.Lines(text) {
		if m := metricType.FindStringSubmatch(line); m != nil {
			out = append(out, m[1]+" of type "+m[2])
		} else if m := metricLine.FindStringSubmatch(line); m != nil {
			var labels []string
			for _, l := range metricLabel.FindAllStringSubmatch(m[2], -1) {
				labels = append(labels, l[1])
			}
			out = append(out, m[1]+"{"+strings.Join(labels, ",")+"}")
		}
	}
	slices.Sort(out)
	return slices.Compact(out), nil
}

// shownKey is a line of `odradek config show -o json`.
type shownKey struct {
	Key   string
	Value *string
	Acts  bool
}

// checkKeys demands that every configuration key of the released main has the same default, and may be given.
func checkKeys(ctx context.Context, r *run) error {
	before, after, err := both(ctx, r, ".", func(program string) (out []shownKey, err error) {
		text, err := output(ctx, r.work, program, "config", "show", "-o", "json")
		if err != nil {
			return nil, err
		}
		return out, json.Unmarshal([]byte(text), &out)
	})
	if err != nil {
		return err
	}
	given, err := kafkaDefaults(r.released.dir)
	if err != nil {
		return err
	}
	if len(before) < 50 || len(given) < 200 {
		return fmt.Errorf("config show lists only %d keys and core/config only %d, too few for a meaningful check",
			len(before), len(given))
	}
	for _, k := range before {
		i := slices.IndexFunc(after, func(a shownKey) bool { return a.Key == k.Key })
		switch {
		case i < 0:
			r.broken("node", "config show no longer lists the key %s", k.Key)
		case k.Value != nil && (after[i].Value == nil || *after[i].Value != *k.Value):
			r.broken("node", "%s defaults to %s, was %q", k.Key, quoted(after[i].Value), *k.Value)
		case k.Acts && !after[i].Acts:
			r.broken("node", "%s no longer has any effect", k.Key)
		}
		if k.Value != nil {
			given = append(given, k.Key+"="+*k.Value)
		}
	}
	return checkGiven(ctx, r, given)
}

// checkGiven has each assignment taken that the released main takes.
func checkGiven(ctx context.Context, r *run, given []string) error {
	now, err := r.today.program(ctx, ".")
	if err != nil {
		return err
	}
	old, err := r.released.program(ctx, ".")
	if err != nil {
		return err
	}
	for _, assignment := range given {
		_, refused := output(ctx, r.work, now, "config", "show", "--set", assignment)
		if refused == nil {
			continue
		}
		if _, err := output(ctx, r.work, old, "config", "show", "--set", assignment); err == nil {
			r.broken("node", "the configuration %s is rejected: %v", assignment, refused)
		}
	}
	return nil
}

// kafkaDefaults are Kafka's keys that the released main knows, those too that do nothing there, each with its default.
func kafkaDefaults(dir string) (out []string, err error) {
	text, err := os.ReadFile(filepath.Join(dir, "core/config/kafkakeys.go"))
	if err != nil {
		return nil, err
	}
	line := regexp.MustCompile(`(?m)^([a-z][a-z0-9.]+) [A-Z]+(?::\S*)? ?(.*)$`) // name, type with its bounds, default
	for _, m := range line.FindAllStringSubmatch(string(text), -1) {
		if m[2] != "null" {
			out = append(out, m[1]+"="+m[2])
		}
	}
	return out, nil
}

func quoted(value *string) string {
	if value == nil {
		return "hidden"
	}
	return fmt.Sprintf("%q", *value)
}
