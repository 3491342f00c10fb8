package clientlib

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
	"odradek/internal/base/poll"
)

// The methods here start work on the brokers and wait for it. They wait for as long as the work makes progress, and
// return an error once it has failed for Config.Timeout. The brokers then keep trying. The progress function, which may
// be nil, receives the current reason for waiting after each poll.

// stallTimer ends a wait for work that is stuck.
type stallTimer struct {
	limit        time.Duration
	since        time.Time // zero while the work is not stuck
	minRemaining int64     // the least remaining work so far; negative before the first check
}

func (a *Admin) newStallTimer() *stallTimer { return &stallTimer{limit: a.c.timeout, minRemaining: -1} }

// check returns status, or an error if the work has been stuck for longer than the limit and the remaining work has not
// decreased.
func (p *stallTimer) check(status string, stuck bool, remaining int64) (string, error) {
	if p.minRemaining < 0 || remaining < p.minRemaining {
		p.minRemaining, p.since = remaining, time.Time{}
	}
	switch {
	case !stuck:
		p.since = time.Time{}
	case p.since.IsZero():
		p.since = time.Now()
	case time.Since(p.since) > p.limit:
		return "", fmt.Errorf("no progress for %s: %s", p.limit, status)
	}
	return status, nil
}

// failureOf returns the reason why one of the given operations is failing, or "" if none is.
func failureOf(failures []tiermsg.Failure, operations ...string) string {
	for _, f := range failures {
		if slices.Contains(operations, f.Operation) {
			return f.Reason
		}
	}
	return ""
}

// VerifyOptions are the options of VerifyTierWith.
type VerifyOptions struct {
	Topics   []string // empty selects all topics
	ReadData bool     // download and check all content, and not only that each object exists
	// DeleteUnknown deletes the objects that no manifest references, and the expired restore points that are retained
	// because an object was lost. It deletes them even if they hold the only copy of some records.
	DeleteUnknown bool
}

// VerifyReport is the state after a verification.
type VerifyReport struct {
	Partitions []TierPartition // DamagedOffsets is not 0 if records are lost
	// Replacement is the restore point that was created because the newest one lacked an object. It is zero if none was
	// needed.
	Replacement RestorePoint
}

// VerifyTier has the leaders compare the object store with the manifests of the given topics, or of all, and repair
// what they can. It returns the partitions as they are afterwards: DamagedOffsets is not 0 if records are lost.
func (a *Admin) VerifyTier(ctx context.Context, progress func(string), topics ...string) ([]TierPartition, error) {
	report, err := a.VerifyTierWith(ctx, VerifyOptions{Topics: topics}, progress)
	return report.Partitions, err
}

// VerifyTierWith is VerifyTier with options. Both also check the newest restore point, and replace it if it is damaged.
func (a *Admin) VerifyTierWith(ctx context.Context, o VerifyOptions, progress func(string)) (r VerifyReport,
	err error) {
	if o.ReadData || o.DeleteUnknown {
		if _, err := a.requireOptionSupport(ctx); err != nil {
			return r, err
		}
	}
	return a.verifyTier(ctx, tiermsg.ManageTierRequest{Action: tiermsg.Verify, Topics: o.Topics,
		AllTopics: len(o.Topics) == 0, Options: tiermsg.Options{ReadData: o.ReadData, DeleteUnknown: o.DeleteUnknown}},
		progress)
}

// TierLoss is a kind of data that AcceptTierLoss gives up. VerifyOptions.DeleteUnknown gives up all of them.
type TierLoss tiermsg.Action

// The kinds of loss.
const (
	KeptObjects    = TierLoss(tiermsg.DeleteKept)       // objects that conflict with the log
	LastCopyPoint  = TierLoss(tiermsg.ReleasePoint)     // the expired restore point with the last copy of records
	LostKeyPoints  = TierLoss(tiermsg.ReleaseLostKey)   // expired restore points without a key; name no topic
	CorruptRecords = TierLoss(tiermsg.AcceptCorruption) // corrupt offsets of the named compacted topics
)

// AcceptTierLoss is like VerifyTier, but also gives up one kind of data. Brokers of earlier releases ignore it.
func (a *Admin) AcceptTierLoss(ctx context.Context, loss TierLoss, progress func(string),
	topics ...string) (VerifyReport, error) {
	if loss < KeptObjects || loss > CorruptRecords {
		return VerifyReport{}, fmt.Errorf("invalid TierLoss %d: use one of the constants, such as KeptObjects", loss)
	}
	return a.verifyTier(ctx,
		tiermsg.ManageTierRequest{Action: tiermsg.Action(loss), Topics: topics, AllTopics: len(topics) == 0}, progress)
}

func (a *Admin) verifyTier(ctx context.Context, req tiermsg.ManageTierRequest,
	progress func(string)) (r VerifyReport, err error) {
	var backup BackupStatus
	r.Partitions, backup, err = a.auditTier(ctx, req, nil, progress)
	if err == nil && backup.Enabled && backup.Newest.Damaged {
		r.Replacement, err = a.CreateRestorePoint(ctx, progress)
	}
	return r, err
}

// obstacle returns the reason why the broker may not use the store or why one of the given operations is failing. It
// returns "" if there is no problem.
func (s *TierStatus) obstacle(operations ...string) string {
	if s.FailingFor == 0 || len(s.Failures) == 0 {
		return cmp.Or(s.StoreError, s.Stalled)
	}
	for _, f := range s.Failures {
		if f.Operation == "owner" || slices.Contains(operations, f.Operation) {
			return f.Reason
		}
	}
	return s.Stalled
}

const (
	// askAgainAfter is how long the coordinator may be idle before the client repeats its request. The coordinator
	// forgets the request if it restarts or is replaced. Repeating the request sooner would often create a second
	// restore point.
	askAgainAfter = 5 * time.Second
	// delayedFactor multiplies the timeout while restore points are delayed without an error, for example by one long
	// upload.
	delayedFactor = 20
	// pointAttempts limits the number of restore points that one call creates. More than one can be necessary, because
	// a repair can mark a newly stored restore point as damaged.
	pointAttempts = 3
)

// CreateRestorePoint creates a restore point that starts after the call, and returns it once it is stored. The brokers
// check that all its objects exist, repair what they can, and retry if the restore point is abandoned. The result has
// Damaged set if some records have no remaining copy.
func (a *Admin) CreateRestorePoint(ctx context.Context, progress func(string)) (point RestorePoint, err error) {
	for range pointAttempts {
		if point, err = a.createPoint(ctx, progress); err != nil || !point.Damaged {
			break
		}
		brokers, _ := a.TierStatus(ctx)
		if slices.ContainsFunc(TierPartitions(brokers), func(p TierPartition) bool { return p.DamagedOffsets > 0 }) {
			break
		}
	}
	return point, err
}

func (a *Admin) createPoint(ctx context.Context, progress func(string)) (point RestorePoint, err error) {
	resp, err := a.manageTier(ctx, proto.Any(), tiermsg.ManageTierRequest{})
	if err != nil {
		return point, err
	}
	to, action, after := proto.Broker(int32(resp.Coordinator)), tiermsg.CreatePoint, int64(-1)
	var asked time.Time
	wait := pointWait{failing: a.newStallTimer(), delayed: a.newStallTimer()}
	wait.delayed.limit *= delayedFactor
	err = poll.Until(ctx, progress, func() (string, error) {
		resp, err := a.manageTier(ctx, to, tiermsg.ManageTierRequest{Action: action})
		if poll.Transient(err) || Code(err) == errcode.NotCoordinator {
			other, err := a.manageTier(ctx, proto.Any(), tiermsg.ManageTierRequest{})
			if err != nil {
				return "", err
			}
			to, action = proto.Broker(int32(other.Coordinator)), tiermsg.CreatePoint
			return wait.delayed.check("waiting for the store coordinator", true, wait.remaining)
		}
		if resp != nil && !resp.BackupEnabled && Code(err) != errcode.ClusterAuthorizationFailed {
			return "", errors.New("backup is disabled: set backup.enable=true on all brokers and restart them")
		}
		if err != nil {
			return "", err
		}
		if after < 0 {
			after = resp.Backup.Number
		}
		if resp.Backup.Newest.Number > after {
			point = restorePointOf(resp.Backup.Newest, &resp.Backup)
			return "", nil
		}
		if action == tiermsg.CreatePoint {
			action, asked = tiermsg.Status, time.Now()
		} else if resp.Backup.Phase == tier.Idle && time.Since(asked) > askAgainAfter {
			action = tiermsg.CreatePoint
		}
		return wait.check(ctx, a, resp.BackupBlocked, resp.Backup.Number)
	})
	return point, err
}

// pointWait decides how long to wait for a restore point. It polls all brokers, because any broker can delay the
// restore point.
type pointWait struct {
	failing, delayed *stallTimer
	askedAt          time.Time
	cause, blocked   string
	elsewhere        string // the result of BackupDelay at askedAt
	number           int64  // the number of the latest attempted restore point
	remaining        int64  // the bytes to upload plus the partitions to verify
}

func (w *pointWait) check(ctx context.Context, a *Admin, blocked string, number int64) (string, error) {
	if w.askedAt.IsZero() {
		w.askedAt = time.Now()
	} else if time.Since(w.askedAt) >= min(time.Second, a.c.timeout/4) {
		brokers, _ := a.TierStatus(ctx) // the restore point is abandoned if a broker is down
		w.askedAt, w.cause, w.remaining = time.Now(), "", 0
		w.elsewhere = BackupDelay(brokers)
		for i := range brokers {
			b := &brokers[i]
			if w.cause = cmp.Or(w.cause, b.obstacle("point", "upload", "audit")); !b.Backup.Enabled {
				w.cause = fmt.Sprintf("broker %d does not have backup.enable", b.Broker)
			}
			for j := range b.Partitions {
				if w.remaining += b.Partitions[j].PendingBytes; b.Partitions[j].Verifying {
					w.remaining++
				}
			}
		}
		if w.delayed.minRemaining == 0 { // earlier checks had no measure of progress
			w.failing.minRemaining, w.delayed.minRemaining = w.remaining, w.remaining
		}
	}
	w.blocked = cmp.Or(blocked, w.blocked) // the coordinator clears the reason at each attempt
	if w.blocked == tiermsg.AbandonedElsewhere {
		w.blocked = cmp.Or(w.elsewhere, w.blocked)
	}
	status := poll.Because("waiting for the restore point", cmp.Or(w.cause, w.blocked))
	if blocked != "" || number != w.number { // a single attempt may take long without being stuck
		w.number = number
		if _, err := w.delayed.check(status, w.blocked != "", w.remaining); err != nil {
			return "", err
		}
	}
	return w.failing.check(status, w.cause != "", w.remaining)
}
