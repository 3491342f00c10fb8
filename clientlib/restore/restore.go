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
	"odradek/core/record"
	"odradek/core/tier/tiermsg"
	"odradek/disk/object/points"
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

	SecurityOnly bool // restore only the SCRAM users, ACLs and quotas

	DryRun   bool // check everything, and change nothing
	ReadData bool // before the restore, download all records and verify them
	// AllowLoss restores what is left of a damaged point, and lists the rest in Plan.Lost. It implies ReadData.
	AllowLoss bool
	// StallTimeout ends a restore that makes no progress for this long while the cluster reports a problem, or for ten
	// times as long otherwise. 0: DefaultStallTimeout.
	StallTimeout time.Duration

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
	client   *clientlib.Client
	backup   *backup
	running  []tiermsg.RestoreResult // the topics that were already being restored
	accepted []tiermsg.TopicLoss     // of running
	point    *points.Point
	plan     *plan.Plan

	created  map[string]record.UUID // the topics that exist but serve no clients yet
	examined map[place]string       // the errors of leaders that the command has investigated
}

// warn reports a warning, and adds it to the plan.
func (r *run) warn(format string, args ...any) {
	r.plan.Warnings = append(r.plan.Warnings, fmt.Sprintf(format, args...))
	r.note(format, args...)
}

func (r *run) note(format string, args ...any) {
	if r.Note != nil {
		r.Note(fmt.Sprintf(format, args...))
	}
}

// Run restores a point, and returns when all its partitions serve clients. It changes nothing until all checks have
// passed, and never overwrites a topic or a setting. The client's timeout limits each request, and StallTimeout each
// wait. If Run ends early, the same call continues the restore.
func Run(ctx context.Context, client *clientlib.Client, o Options) (*Result, error) {
	r := &run{Options: o, client: client, created: map[string]record.UUID{}, examined: map[place]string{}}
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
	r.running, r.accepted = described.Topics, described.Lost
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
	if r.point, err = r.choosePoint(ctx, brokers[0].StoreID); err != nil {
		return nil, err
	}
	if err = r.makePlan(ctx, len(brokers)); err == nil {
		err = r.verify(ctx)
	}
	if err == nil {
		err = r.warnOfDeletions(ctx, brokers)
	}
	return &Result{pointOf(r.point.Stored), r.point.Root.Store.String(), r.plan}, err
}

func (r *run) makePlan(ctx context.Context, brokers int) (err error) {
	r.plan, err = plan.Build(ctx, r.point, plan.Options{Topics: r.Topics, Offsets: r.Offsets, Configs: r.Configs,
		ReplicationFactor: r.ReplicationFactor, Brokers: brokers, Codec: new(codec.Codec),
		SecurityOnly: r.SecurityOnly, AllowLoss: r.AllowLoss})
	switch {
	case errors.Is(err, plan.ErrNoTopic):
		return errorOf(ErrNotFound, "%w; point %d is from %s, and --at selects an earlier one", err, r.point.Number,
			timeOf(r.point.Stored))
	case errors.Is(err, plan.ErrOptions):
		return kindError{err, ErrOptions}
	case points.Damaged(err) && r.SecurityOnly:
		return errorOf(ErrDamaged, "%w; select another point with --point", err)
	case points.Damaged(err):
		return r.damaged("nothing was restored", err)
	case err != nil:
		return err
	}
	for _, warning := range r.plan.Warnings {
		r.note("%s", warning)
	}
	return nil
}
