// Package rehearse is `odradek cluster features upgrade --rehearse`: it asks a cluster what it is
// like, and has the simulator raise its levels under faults.
package rehearse

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	client "odradek/clientlib/cli"
	"odradek/sim/cli"
	"odradek/sim/scenario"
)

// With returns the rehearser of a program that has a released main built in, or nil for one.
func With(release scenario.Release) client.Rehearser {
	return func(ctx context.Context, r client.Rehearsal) (*client.Rehearsed, error) {
		s := survey{admin: r.Admin, leftOut: map[string]bool{}}
		if err := s.take(ctx, r.Levels); err != nil {
			return nil, fmt.Errorf("--rehearse: %w", err)
		}
		told := &client.Rehearsed{Levels: []client.Raised{}, Failed: []uint64{},
			LeftOut: slices.AppendSeq([]string{}, maps.Keys(s.leftOut))}
		slices.Sort(told.LeftOut)
		for _, l := range s.own.Levels {
			if l.To > l.From {
				told.Levels = append(told.Levels, client.Raised(l))
			}
		}
		if s.own.RunsOn(release) {
			told.Release = release.Commit()
		}
		announce(r.Log, &s.own, release, told)
		ran, err := cli.Rehearse(ctx, r.Log, &s.own, release, r.Seeds, r.Save)
		if ran.Seeds == 0 {
			return nil, err
		}
		told.Seeds, told.Raised, told.WentBack = ran.Seeds, ran.Raised, ran.WentBack
		told.Failed = append(told.Failed, ran.Failed...)
		slices.Sort(told.Failed)
		return told, err
	}
}

// announce says what the worlds have of the cluster, and what not.
func announce(out io.Writer, own *scenario.Rehearsal, release scenario.Release, told *client.Rehearsed) {
	fmt.Fprintf(out,
		"rehearsing in the simulator; the cluster is not changed. Nodes: %d. Distinct topic configurations: %d.\n",
		len(own.Nodes), len(own.Topics))
	switch {
	case told.Release != "":
		fmt.Fprintf(out, "simulated nodes start with release %s and are upgraded one at a time; some roll back\n",
			told.Release)
	case release != nil:
		fmt.Fprintf(out, "simulated nodes run only the current release, because release %s does not support the "+
			"cluster's feature levels\n", release.Commit())
	default:
		fmt.Fprintln(out, "simulated nodes run only the current release; to include the previous release, build a "+
			"binary with scripts/releases --build")
	}
	if len(told.LeftOut) > 0 {
		fmt.Fprintf(out, "the simulated upgrade ignores these properties of your cluster: %s\n",
			strings.Join(told.LeftOut, ", "))
	}
}
