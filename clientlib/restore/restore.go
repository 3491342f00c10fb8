// Package restore restores a backup into a running cluster, as odradek restore does. Its errors name that command's
// flags. See design record 72.
package restore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/restore/plan"
	"odradek/core/config"
	"odradek/core/tier/tiermsg"
	"odradek/net/codec"
)

// Options say what to restore.
type Options struct {
	From         Source
	Point        int64     // 0: the newest point
	At           time.Time // if not zero: the newest point that is not after this time
	AllowPartial bool

	Topics            []plan.Selection // none: all topics, with their offsets and the cluster's settings
	Offsets           bool             // with Topics: also restore the committed offsets of these topics
	ReplicationFactor int16            // 0: that of the source, but at most the number of brokers
	Configs           []config.Entry   // override the configs of each topic

	DryRun bool // check everything, and change nothing

	Note     func(text string)   // receives warnings; may be nil
	Progress func(status string) // receives the status after each poll; may be nil
}

// Result describes a restore that has finished, or would be made.
type Result struct {
	Point   clientlib.RestorePoint
	StoreID string
	Plan    *plan.Plan
}

// run is one call of Run.
type run struct {
	Options
	client  *clientlib.Client
	backup  *backup
	running []tiermsg.RestoreResult // the topics that were already being restored
	plan    *plan.Plan
}

func (r *run) note(format string, args ...any) {
	if r.Note != nil {
		r.Note(fmt.Sprintf(format, args...))
	}
}

// Run restores a point, and returns when all its partitions serve clients. It changes nothing until all checks have
// passed, and never overwrites a topic or a setting. The client's timeout limits each request, but only ctx limits the
// whole. If Run ends early, the same call continues the restore.
func Run(ctx context.Context, client *clientlib.Client, o Options) (*Result, error) {
	r := &run{Options: o, client: client}
	result, err := r.prepare(ctx)
	if err == nil {
		err = r.check(ctx)
	}
	if err == nil && !o.DryRun {
		err = r.execute(ctx)
	}
	if err != nil {
		return nil, err
	}
	return result, nil
}

// prepare chooses and verifies the point, and makes the plan.
func (r *run) prepare(ctx context.Context) (_ *Result, err error) {
	if r.backup, err = r.From.parse(); err != nil {
		return nil, err
	}
	described, err := r.send(ctx, &tiermsg.RestoreBackupRequest{Action: tiermsg.RestoreDescribe})
	if err != nil {
		return nil, err
	}
	r.running = described.Topics
	brokers, err := r.client.Admin().TierStatus(ctx)
	if err == nil {
		err = r.checkBucket(brokers)
	}
	if err == nil {
		err = r.backup.connect()
	}
	if err != nil {
		return nil, err
	}
	point, err := r.choosePoint(ctx, brokers[0].StoreID)
	if err != nil {
		return nil, err
	}
	r.plan, err = plan.Build(ctx, point, plan.Options{Topics: r.Topics, Offsets: r.Offsets, Configs: r.Configs,
		ReplicationFactor: r.ReplicationFactor, Brokers: len(brokers), Codec: new(codec.Codec)})
	switch {
	case errors.Is(err, plan.ErrNoTopic):
		return nil, errorOf(ErrNotFound, "%w; point %d is from %s, and --at selects an earlier one", err, point.Number,
			timeOf(point.Stored))
	case errors.Is(err, plan.ErrOptions):
		return nil, kindError{err, ErrOptions}
	case err != nil:
		return nil, err
	}
	for _, warning := range r.plan.Warnings {
		r.note("%s", warning)
	}
	return &Result{pointOf(point.Stored), point.Root.Store.String(), r.plan}, r.verify(ctx, point)
}
