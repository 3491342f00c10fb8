// Package rehearse implements `odradek cluster features upgrade --rehearse`. It reads a cluster's topology and
// configuration, and simulates the feature upgrade on a model of it under faults. Start reading at With.
package rehearse

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	client "odradek/internal/admin/cli"
	"odradek/sim/cli"
	"odradek/sim/scenario"
)

// With returns the rehearser for a binary that has an earlier release built in. release is nil for a binary without
// one.
func With(release scenario.Release) client.Rehearser {
	return func(ctx context.Context, r client.Rehearsal) (*client.Rehearsed, error) {
		s := survey{admin: r.Admin, ignored: map[string]bool{}}
		if err := s.read(ctx, r.Levels); err != nil {
			return nil, fmt.Errorf("--rehearse: %w", err)
		}
		result := &client.Rehearsed{Levels: []client.Raised{}, Failed: []uint64{},
			LeftOut: slices.AppendSeq([]string{}, maps.Keys(s.ignored))}
		slices.Sort(result.LeftOut)
		for _, l := range s.spec.Levels {
			if l.To > l.From {
				result.Levels = append(result.Levels, client.Raised(l))
			}
		}
		if s.spec.RunsOn(release) {
			result.Release = release.Commit()
		}
		announce(r.Log, &s.spec, release, result)
		ran, err := cli.Rehearse(ctx, r.Log, &s.spec, release, r.Seeds, r.Save)
		if ran.Seeds == 0 {
			return nil, err
		}
		result.Seeds, result.Raised, result.WentBack = ran.Seeds, ran.Raised, ran.WentBack
		result.Failed = append(result.Failed, ran.Failed...)
		slices.Sort(result.Failed)
		return result, err
	}
}

// announce prints which aspects of the cluster the simulation models, and which it ignores.
func announce(out io.Writer, spec *scenario.Rehearsal, release scenario.Release, result *client.Rehearsed) {
	fmt.Fprintf(out,
		"rehearsing in the simulator; the cluster is not changed. Nodes: %d. Distinct topic configurations: %d.\n",
		len(spec.Nodes), len(spec.Topics))
	switch {
	case result.Release != "":
		fmt.Fprintf(out, "simulated nodes start with release %s and are upgraded one at a time; some roll back\n",
			result.Release)
	case release != nil:
		fmt.Fprintf(out, "simulated nodes run only the current release, because release %s does not support the "+
			"cluster's feature levels\n", release.Commit())
	default:
		fmt.Fprintln(out, "simulated nodes run only the current release; to include the previous release, build a "+
			"binary with scripts/releases --build")
	}
	if len(result.LeftOut) > 0 {
		fmt.Fprintf(out, "the simulated upgrade ignores these properties of your cluster: %s\n",
			strings.Join(result.LeftOut, ", "))
	}
}
