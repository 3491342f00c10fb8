package diagnosecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/admin/diagnosis"
	"odradek/internal/admin/restore"
	"odradek/internal/admin/restore/plan"
)

// readBackup looks for a restore point if the user has asked for one, or if the node is empty and has no cluster.
func (o *Options) readBackup(ctx context.Context, f *diagnosis.Facts) error {
	isLost := f.Cluster == nil && f.Node != nil && f.Node.ClusterID == "" && o.configured.URL != ""
	if o.from == (restore.Source{}) && o.topic == "" && !isLost {
		return nil
	}
	b := &diagnosis.Backup{Topic: o.topic}
	o.from.URL, o.from.KeyFile = cmp.Or(o.from.URL, o.configured.URL), cmp.Or(o.from.KeyFile, o.configured.KeyFile)
	var currentID string
	if f.Cluster != nil {
		o.from.URL = cmp.Or(o.from.URL, f.Cluster.Store.URL)
		i := slices.IndexFunc(f.Cluster.Partitions, func(p diagnosis.Partition) bool {
			return p.Topic == o.topic || o.topic == "" && !strings.HasPrefix(p.Topic, "__")
		})
		if i >= 0 {
			b.Exists, currentID = true, f.Cluster.Partitions[i].TopicID
		}
	}
	if o.from.URL == "" {
		return subcommand.Usagef("no object store is known: specify the tier.url of the backup with --from")
	}
	point, err := o.findPoint(ctx, b, currentID, f.Cluster != nil && !b.Exists)
	if errors.Is(err, restore.ErrOptions) {
		return subcommand.Usagef("%w", err)
	} else if err != nil {
		b.Failure = "cannot find a usable restore point: " + err.Error()
	}
	b.Point, b.Time = point.Number, point.Time.Format(time.RFC3339)
	for _, flag := range [][]string{{"--from", o.from.URL}, {"--key-file", o.from.KeyFile},
		{"--source", o.from.StoreID}} {
		if flag[1] != "" {
			b.Flags = append(b.Flags, flag...)
		}
	}
	f.Backup = b
	return nil
}

// findPoint returns the newest complete restore point. If the cluster can be a target, it uses dry runs of the restore
// to find the newest one with the wanted data.
func (o *Options) findPoint(
	ctx context.Context, b *diagnosis.Backup, currentID string, isTarget bool,
) (clientlib.RestorePoint, error) {
	if isTarget && o.topic == "" {
		return o.dryRun(ctx, b, 0)
	}
	points, err := restore.List(ctx, o.from)
	points = slices.DeleteFunc(points, func(p clientlib.RestorePoint) bool {
		return p.Partial || p.Abandoned || p.Time.UnixMilli() == 0
	})
	if err != nil || len(points) == 0 {
		return clientlib.RestorePoint{}, cmp.Or(err, errors.New("none is complete and readable; check --key-file"))
	}
	slices.Reverse(points)
	if !isTarget {
		o.findEarlier(ctx, b, points, currentID)
		return points[0], nil
	}
	i := firstMatch(len(points), func(i int) bool {
		_, err := o.dryRun(ctx, b, points[i].Number)
		return !errors.Is(err, restore.ErrNotFound)
	})
	if i < 0 {
		return clientlib.RestorePoint{}, fmt.Errorf("topic %s is in none of the sampled points; check its name, or "+
			"pass a time at which it existed to odradek restore --at", o.topic)
	}
	lastID, _ := restore.TopicID(ctx, o.from, points[i].Number, o.topic) // the dry run reports a damaged point
	o.findEarlier(ctx, b, points[i:], lastID)
	return o.dryRun(ctx, b, points[i].Number)
}

// findEarlier looks for the newest readable point in which the topic's name has another ID than laterID.
func (o *Options) findEarlier(
	ctx context.Context, b *diagnosis.Backup, points []clientlib.RestorePoint, laterID string,
) {
	if o.topic == "" || laterID == "" {
		return
	}
	i := firstMatch(len(points), func(i int) bool {
		id, err := restore.TopicID(ctx, o.from, points[i].Number, o.topic)
		return err == nil && id != "" && id != laterID
	})
	if i >= 0 {
		b.EarlierPoint, b.EarlierTime = points[i].Number, points[i].Time.Format(time.RFC3339)
	}
}

// firstMatch returns the start of a range of matching indexes below n, or -1. A day has 1,440 restore points, so it
// probes at growing distances, and can miss a short range.
func firstMatch(n int, matches func(int) bool) int {
	for from := 0; from < n; {
		probe := min(from+from/4, n-1)
		if matches(probe) {
			return from + sort.Search(probe-from, func(i int) bool { return matches(from + i) })
		}
		from = probe + 1
	}
	return -1
}

func (o *Options) dryRun(ctx context.Context, b *diagnosis.Backup, point int64) (clientlib.RestorePoint, error) {
	options := restore.Options{From: o.from, Point: point, DryRun: true}
	if o.topic != "" {
		options.Topics = []plan.Selection{{From: o.topic, To: o.topic}}
	}
	result, err := restore.Run(ctx, o.Client, options)
	b.Damaged = errors.Is(err, restore.ErrDamaged)
	if b.Damaged {
		options.AllowLoss = true
		result, err = restore.Run(ctx, o.Client, options)
	}
	if err != nil {
		return clientlib.RestorePoint{}, err
	}
	o.from.StoreID = result.StoreID
	return result.Point, nil
}
