// Package restore restores a backup into a running cluster, as odradek restore does. Its errors name that command's
// flags. See design record 72.
package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/clientlib"
	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/record"
	"odradek/core/tier/tiermsg"
	"odradek/disk/object/points"
	"odradek/internal/admin/restore/plan"
	"odradek/net/codec"
)

// Options specify what to restore.
type Options struct {
	From         Source
	Point        int64     // 0 selects the newest restore point
	At           time.Time // if set, selects the newest restore point at or before this time
	AllowPartial bool

	Topics            []plan.Selection // if empty, restore all topics, their offsets and the cluster's settings
	Offsets           bool             // with Topics: also restore the committed offsets of these topics
	ReplicationFactor int16            // 0 keeps the source's value, limited to the number of brokers
	Configs           []config.Entry   // override the configs of each topic

	SecurityOnly bool // restore only the SCRAM users, ACLs and quotas

	DryRun   bool // check everything, and change nothing
	ReadData bool // before the restore, download all records and verify them
	// AllowLoss restores the readable records of a damaged restore point, and lists the lost ones in Plan.Lost. It
	// implies ReadData.
	AllowLoss bool
	// StallTimeout ends a restore that makes no progress for this long while the cluster reports a problem. If the
	// cluster reports no problem, the limit is ten times as long. 0 selects DefaultStallTimeout.
	StallTimeout time.Duration

	Note     func(text string)   // receives warnings; may be nil
	Progress func(status string) // receives the status after each poll; may be nil
}

// Result describes a finished restore or, for a dry run, the restore that would be performed.
type Result struct {
	Point   clientlib.RestorePoint
	StoreID string
	Plan    *plan.Plan
}

// restoreRun holds the state of one call of Run.
type restoreRun struct {
	Options
	client         *clientlib.Client
	backup         *backup
	inProgress     []tiermsg.RestoreResult // the topics that were already being restored
	acceptedLosses []tiermsg.TopicLoss     // the losses already accepted for those topics
	point          *points.Point
	plan           *plan.Plan

	created  map[string]record.UUID // the topics that exist but serve no clients yet
	examined map[scanStart]string   // the leader errors that the command has already investigated
}

// warn reports a warning, and adds it to the plan.
func (r *restoreRun) warn(format string, args ...any) {
	r.plan.Warnings = append(r.plan.Warnings, fmt.Sprintf(format, args...))
	r.note(format, args...)
}

func (r *restoreRun) note(format string, args ...any) {
	if r.Note != nil {
		r.Note(fmt.Sprintf(format, args...))
	}
}

// Run restores a restore point, and returns when all its partitions serve clients. It changes nothing until all checks
// have passed, and never overwrites a topic or a setting. The client's timeout limits each request, and StallTimeout
// limits each wait. If Run ends early, calling it again with the same options resumes the restore.
func Run(ctx context.Context, client *clientlib.Client, o Options) (*Result, error) {
	r := &restoreRun{Options: o, client: client, created: map[string]record.UUID{}, examined: map[scanStart]string{}}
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

// prepare chooses and verifies the restore point, and builds the plan.
func (r *restoreRun) prepare(ctx context.Context) (_ *Result, err error) {
	if r.backup, err = r.From.parse(); err != nil {
		return nil, err
	}
	described, err := r.send(ctx, &tiermsg.RestoreBackupRequest{Action: tiermsg.RestoreDescribe})
	if err != nil {
		return nil, err
	}
	r.inProgress, r.acceptedLosses = described.Topics, described.Lost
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
	if err = r.makePlan(ctx, brokers); err == nil {
		err = r.verify(ctx)
	}
	if err == nil {
		err = r.warnOfDeletions(ctx, brokers)
	}
	return &Result{pointOf(r.point.Stored), r.point.Root.Store.String(), r.plan}, err
}

func (r *restoreRun) makePlan(ctx context.Context, brokers []clientlib.TierStatus) (err error) {
	noTables := slices.ContainsFunc(brokers, func(b clientlib.TierStatus) bool {
		served, err := r.client.Admin().APIVersions(ctx, b.Broker) // after an error, the controller decides
		return err == nil && !slices.ContainsFunc(served, func(v clientlib.APIVersion) bool {
			return api.Key(v.Key) == api.ManageIceberg
		})
	})
	r.plan, err = plan.Build(ctx, r.point, plan.Options{Topics: r.Topics, Offsets: r.Offsets, Configs: r.Configs,
		ReplicationFactor: r.ReplicationFactor, Brokers: len(brokers), Codec: new(codec.Codec), NoTables: noTables,
		SecurityOnly: r.SecurityOnly, AllowLoss: r.AllowLoss})
	switch {
	case errors.Is(err, plan.ErrNoTopic):
		return errorOf(ErrNotFound, "%w; point %d is from %s, and --at selects an earlier one", err, r.point.Number,
			timeOf(r.point.Stored))
	case errors.Is(err, plan.ErrOptions):
		return kindError{err, ErrOptions}
	case points.IsDamaged(err) && r.SecurityOnly:
		return errorOf(ErrDamaged, "%w; select another point with --point", err)
	case points.IsDamaged(err):
		return r.damageError("nothing was restored", err)
	case err != nil:
		return err
	}
	for _, warning := range r.plan.Warnings {
		r.note("%s", warning)
	}
	return nil
}
