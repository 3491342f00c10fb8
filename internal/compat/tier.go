package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"odradek/internal/testkit/testcluster"
)

// checkTier enables tiered storage and backup, which upgrades the data directories from format 1 to format 2. It then
// disables both, and checks that the earlier release can open the directories again.
func checkTier(ctx context.Context, r *run) error {
	n, err := single(filepath.Join(r.work, "tier-1"), 1)
	if err == nil {
		err = checkTierRollback(ctx, r, "tiered storage, one node", n)
	}
	if err != nil || !r.whole {
		return err
	}
	nodes, err := three(filepath.Join(r.work, "tier-3"))
	if err != nil {
		return err
	}
	return checkTierRollback(ctx, r, "tiered storage, three nodes", nodes...)
}

func checkTierRollback(ctx context.Context, r *run, name string, nodes ...*node) error {
	u := &upgrade{run: r, of: &directory{name: name}, nodes: nodes, where: bootstrap(nodes)}
	defer testcluster.Cluster(nodes).Kill()
	var errOld, errNew, errWitness error
	u.old, errOld = r.released.program(ctx, ".")
	u.new, errNew = r.today.program(ctx, ".")
	u.witness, errWitness = r.today.program(ctx, witnessPackage)
	err := errors.Join(errOld, errNew, errWitness)
	if err == nil {
		err = serve(ctx, u.old, nodes...)
	}
	if err == nil {
		_, err = output(ctx, ".", u.witness, "fill", "-bootstrap", u.where, "-replicas", fmt.Sprint(len(nodes)))
	}
	if err = errors.Join(err, endAll(syscall.SIGTERM, nodes...)); err != nil {
		return fmt.Errorf("previous release: %w", err)
	}
	store := filepath.Join(filepath.Dir(nodes[0].File), "store")
	first, err := u.readWith(ctx, u.new, "tier.url=file://"+store, "remote.log.storage.system.enable=true")
	if err != nil {
		return err
	}
	u.checkRollback(ctx, "with a tier.url that was never used", first)
	for _, n := range nodes {
		n.Binary = u.new
	}
	if err := testcluster.Cluster(nodes).TryTiering(ctx, store); err != nil {
		u.broken("tier", "%s: %v", name, err)
		return nil
	}
	// Start the earlier release directly after disabling the feature. Another start of the current build could hide a
	// problem.
	last := u.checkRollback(ctx, "after disabling tiered storage and backup", first)
	if now, err := u.readWith(ctx, u.new); err != nil || last != nil && !slices.Equal(recordsOf(now), last) {
		u.broken("tier", "%s: the previous release and the current build do not have the same records: %v", name, err)
	}
	return nil
}

// readWith starts the nodes with a program and further settings, reads them, and stops them.
func (u *upgrade) readWith(ctx context.Context, program string, settings ...string) (lines []string, err error) {
	for _, n := range u.nodes {
		defer func(original []string) { n.Settings = original }(n.Settings)
		n.Settings = slices.Concat(n.Settings, settings)
	}
	if err = serve(ctx, program, u.nodes...); err == nil {
		lines, err = u.read(ctx)
	}
	return lines, errors.Join(err, endAll(syscall.SIGTERM, u.nodes...))
}

// checkRollback checks that the earlier release can open the directories and has all records in before. It returns the
// records that the release has.
func (u *upgrade) checkRollback(ctx context.Context, when string, before []string) []string {
	after, err := u.readWith(ctx, u.old)
	if err != nil {
		u.broken("tier", "%s: the previous release cannot open the directories %s: %v", u.of.name, when, err)
		return nil
	}
	if gone := missing(recordsOf(before), recordsOf(after)); len(gone) > 0 || len(recordsOf(before)) == 0 {
		u.broken("tier", "%s: the previous release lacks %d records %s", u.of.name, len(gone), when)
	}
	return recordsOf(after)
}

func recordsOf(lines []string) []string {
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return !strings.HasPrefix(line, "record ") })
}
