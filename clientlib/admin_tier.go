package clientlib

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

// TierStatus is one broker's view of tiered storage and backup.
type TierStatus struct {
	Broker      int32
	URL         string // the broker's tier.url
	StoreID     string // empty until the cluster first uses its object store
	Coordinator int32  // the broker that creates restore points

	// StoreError is the reason why the broker may not write to the object store, in which case FailingFor is 0. If the
	// broker may write, StoreError and FailingFor describe the oldest entry of Failures.
	StoreError string
	FailingFor time.Duration
	Failures   []StoreFailure // oldest first
	Conflict   bool           // another cluster uses the same store ID
	Stalled    string         // why the controller does not commit the broker's changes to the store's metadata
	Reviews    bool           // the broker's release supports ClaimOptions and VerifyOptions

	// Keys lists the encryption keys that are configured or that objects require. KeysAge is the time since the
	// coordinator counted those objects.
	Keys    []EncryptionKey
	KeysAge time.Duration

	Backup     BackupStatus
	Partitions []TierPartition // the partitions that the broker leads and that use the store, sorted
}

// StoreFailure is a kind of operation on the object store whose latest attempt has failed.
type StoreFailure struct {
	Operation string // audit, copy, delete, download, owner, point, restore, retention or upload
	Reason    string
	For       time.Duration
}

// EncryptionKey reports how many objects are encrypted with a key.
type EncryptionKey struct {
	ID      string `json:"id"`   // empty for the objects that are not encrypted
	Line    int    `json:"line"` // the key's position in the key file, from 1; 0 if it is not configured
	Objects int64  `json:"objects"`
}

// BackupStatus is the state of continuous backup.
type BackupStatus struct {
	Enabled  bool
	Interval time.Duration
	Age      time.Duration // the age of Complete, or the broker's uptime if there is none
	Blocked  string        // why no restore point can start, or why the last one was abandoned; see BackupDelay
	Newest   RestorePoint  // zero if there is none
	Complete RestorePoint  // the newest restore point that is not partial

	Verifying bool // on the coordinator: a verification of Newest has not finished

	// DamagedUpTo is the latest restore point that is known to lack an object, or 0. Earlier ones may lack it too.
	DamagedUpTo int64 `json:"-"`
}

// RestorePoint identifies a consistent backup of a cluster.
type RestorePoint struct {
	Number  int64     `json:"point"`
	Time    time.Time `json:"time"`
	Partial bool      `json:"partial"` // a partition had no leader, so its records come from an earlier restore point

	// Damaged is set if the cluster knows that an object of the restore point is missing.
	Damaged bool `json:"damaged,omitempty"`
	// Abandoned is set in a listing if the restore point belongs to a history that the cluster no longer continues.
	Abandoned bool `json:"abandoned,omitempty"`
}

// TierPartition is the state of a partition that is tiered, backed up or being restored.
type TierPartition struct {
	TopicPartition
	Leader int32
	Tiered bool // false if the objects are only a backup

	// The offsets from LogStart up to TierEnd are in the store. Those from LocalStart up to LogEnd are on disk.
	LogStart, LocalStart, TierEnd, LogEnd int64

	LocalBytes    int64
	StoredBytes   int64
	PendingBytes  int64 // in closed segments that are not stored yet
	BorrowedBytes int64 // the part of StoredBytes that is still in the source of a restore
	CopyBytes     int64 // the bytes that a new replica copies from the leader

	Verifying      bool
	DamagedOffsets int64         // the number of offsets whose objects are missing or corrupt
	Missing        []OffsetRange // the damaged offsets that this leader has found
	Error          string        // why the latest job failed, or what the partition waits for

	Restoring bool // the topic is being restored
	Restored  bool // with Restoring: the partition has all its records

	Adopted        OffsetRange // the offsets that this leader adopted from the store after the latest claim
	Expiring       int64       // retention immediately deletes the adopted offsets below this offset
	UnknownObjects int64       // segment objects that no manifest references
	UnknownFrom    int64       // the lowest offset in those objects
	Kept           bool        // those objects may hold a diverged log, so they stay until you delete them
}

// OffsetRange is the offsets from From up to, but not including, To.
type OffsetRange struct{ From, To int64 }

// TierStatus asks every broker for the state of its object store and of the partitions of the given topics, or of all
// topics if none are given. If a broker is Apache Kafka or has no tier.url, its error wraps proto.ErrUnsupported.
func (a *Admin) TierStatus(ctx context.Context, topics ...string) ([]TierStatus, error) {
	return a.manageTierOnAllBrokers(ctx, tiermsg.ManageTierRequest{AllTopics: len(topics) == 0, Topics: topics})
}

// BrokerTierStatus is TierStatus for one broker.
func (a *Admin) BrokerTierStatus(ctx context.Context, broker int32, topics ...string) (TierStatus, error) {
	resp, err := a.manageTier(ctx, proto.Broker(broker),
		tiermsg.ManageTierRequest{AllTopics: len(topics) == 0, Topics: topics})
	if err != nil {
		return TierStatus{}, err
	}
	return tierStatusOf(broker, resp), nil
}

func (a *Admin) manageTierOnAllBrokers(ctx context.Context, req tiermsg.ManageTierRequest) ([]TierStatus, error) {
	cluster, err := a.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	responses, errs := make([]*tiermsg.ManageTierResponse, len(cluster.Brokers)), make([]error, len(cluster.Brokers))
	var asking sync.WaitGroup
	for i, b := range cluster.Brokers {
		asking.Go(func() {
			responses[i], errs[i] = a.manageTier(ctx, proto.Broker(b.ID), req)
		})
	}
	asking.Wait()
	var out []TierStatus
	for i, resp := range responses {
		if errs[i] == nil {
			out = append(out, tierStatusOf(cluster.Brokers[i].ID, resp))
		}
	}
	if len(out) == 0 && len(errs) > 0 { // usually the same cause on all brokers
		return nil, errs[0]
	}
	return out, errors.Join(errs...)
}

func (a *Admin) manageTier(ctx context.Context, to proto.Target,
	req tiermsg.ManageTierRequest) (*tiermsg.ManageTierResponse, error) {
	resp, broker, err := ask(ctx, a, &req, to, func(r *tiermsg.ManageTierResponse) errcode.Code {
		if r.ErrorCode == errcode.CoordinatorLoadInProgress { // the broker is starting
			return r.ErrorCode
		}
		return errcode.None
	})
	if err != nil {
		return nil, err
	}
	op := "ManageTier"
	if req.Action != tiermsg.Status {
		op = proto.ChangeTierOp
	}
	return resp, refusal(op, "", -1, broker, int16(resp.ErrorCode), &resp.Message)
}

func tierStatusOf(broker int32, r *tiermsg.ManageTierResponse) TierStatus {
	ms := func(n int64) time.Duration { return time.Duration(n) * time.Millisecond }
	s := TierStatus{Broker: broker, URL: r.URL, Coordinator: int32(r.Coordinator), StoreError: r.StoreError,
		FailingFor: ms(r.FailingMs), Conflict: r.Conflict, Stalled: r.Stalled, Reviews: r.Reviews,
		Backup: BackupStatus{Enabled: r.BackupEnabled, Interval: ms(r.BackupIntervalMs), Age: ms(r.BackupAgeMs),
			Blocked: r.BackupBlocked, Newest: restorePointOf(r.Backup.Newest, &r.Backup),
			Complete: restorePointOf(r.Backup.Complete, &r.Backup), Verifying: r.Checking,
			DamagedUpTo: r.Backup.Damaged}}
	for _, f := range r.Failures {
		s.Failures = append(s.Failures, StoreFailure{f.Operation, f.Reason, ms(f.Ms)})
	}
	for i, k := range r.Keys {
		key := EncryptionKey{Objects: k.Objects}
		if s.KeysAge = ms(r.KeysMs); k.ID != 0 {
			key.ID = fmt.Sprintf("%016x", k.ID)
		}
		if k.Configured {
			key.Line = i + 1
		}
		s.Keys = append(s.Keys, key)
	}
	if r.Store != (record.UUID{}) {
		s.StoreID = r.Store.String()
	}
	for i := range r.Partitions {
		p := &r.Partitions[i]
		out := TierPartition{TopicPartition: TopicPartition{Topic: p.Topic, Partition: p.Partition}, Leader: broker,
			Tiered: p.Tiered, LogStart: int64(p.LogStart), LocalStart: int64(p.LocalStart), TierEnd: int64(p.TierEnd),
			LogEnd: int64(p.LogEnd), LocalBytes: p.LocalBytes, StoredBytes: p.StoredBytes,
			PendingBytes: p.PendingBytes, BorrowedBytes: p.BorrowedBytes, CopyBytes: p.CopyBytes,
			Verifying: p.Auditing, DamagedOffsets: p.DamagedOffsets, Error: p.Error, Restoring: p.Restoring,
			Restored: p.Restored, Adopted: OffsetRange{int64(p.Adopted.From), int64(p.Adopted.To)},
			Expiring: int64(p.Expiring), UnknownObjects: p.Unknown, UnknownFrom: int64(p.UnknownFrom), Kept: p.Kept}
		for _, m := range p.Missing {
			out.Missing = append(out.Missing, OffsetRange{int64(m.From), int64(m.To)})
		}
		s.Partitions = append(s.Partitions, out)
	}
	return s
}

func restorePointOf(s tier.Stored, b *tier.Backup) RestorePoint {
	if s.Number == 0 {
		return RestorePoint{}
	}
	return RestorePoint{Number: s.Number, Time: time.UnixMilli(int64(s.Time)).UTC(), Partial: s.Partial,
		Damaged: s.Number <= b.Damaged}
}

// BackupDelay returns why the brokers cannot create a restore point, or "". If the coordinator does not know the cause,
// it is that of the broker that has abandoned the latest attempt.
func BackupDelay(brokers []TierStatus) (why string) {
	for i := range brokers {
		b := &brokers[i]
		switch blocked := b.Backup.Blocked; {
		case blocked == "":
		case b.Broker == b.Coordinator && blocked != tiermsg.AbandonedElsewhere:
			return blocked
		case why == "" || why == tiermsg.AbandonedElsewhere:
			why = blocked
		}
	}
	return why
}

// TierPartitions returns the partitions of all brokers, sorted by topic and partition. During a leader change, two
// brokers may report the same partition. TierPartitions then uses the report with the longer log.
func TierPartitions(brokers []TierStatus) []TierPartition {
	var all []TierPartition
	for i := range brokers {
		all = append(all, brokers[i].Partitions...)
	}
	slices.SortFunc(all, func(a, b TierPartition) int {
		return cmp.Or(a.compare(b.TopicPartition), cmp.Compare(b.LogEnd, a.LogEnd))
	})
	return slices.CompactFunc(all, func(a, b TierPartition) bool { return a.TopicPartition == b.TopicPartition })
}
