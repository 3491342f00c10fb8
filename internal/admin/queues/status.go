// Package queues implements the share group operations that both the CLI and the console use.
package queues

import (
	"context"
	"errors"
	"time"

	"odradek/clientlib"
)

// detailsTimeout limits the wait for the partition details from a broker that does not respond. Status then returns the
// offsets without the details.
const detailsTimeout = 3 * time.Second

// Partition is the progress of a share group in one partition.
type Partition struct {
	clientlib.ShareOffset
	// Detail is nil if the leader is a Kafka broker, does not respond, or has not served the group yet.
	Detail *clientlib.ShareDetail
}

// Status returns the sorted partitions of each share group. A group whose offsets are unavailable is missing from the
// map, and its error is joined into the returned error.
func Status(ctx context.Context, admin *clientlib.Admin, ids ...string) (map[string][]Partition, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	offsets, err := admin.OffsetsOfShareGroups(ctx, ids...)
	ctx, cancel := admin.WithTimeout(ctx, detailsTimeout)
	defer cancel()
	details, _ := admin.ShareDetails(ctx, ids...)
	type key struct {
		group, topic string
		partition    int32
	}
	byKey := make(map[key]*clientlib.ShareDetail, len(details))
	for i, d := range details {
		byKey[key{d.Group, d.Topic, d.Partition}] = &details[i]
	}
	status := make(map[string][]Partition, len(offsets))
	for id, list := range offsets { // any order: groups are independent
		status[id] = make([]Partition, len(list))
		for i, o := range list {
			status[id][i] = Partition{o, byKey[key{id, o.Topic, o.Partition}]}
		}
	}
	return status, err
}

// AgeSeconds returns the age of the oldest unfinished record, or -1 if it is unknown.
func (p Partition) AgeSeconds() float64 {
	switch {
	case p.Lag == 0:
		return 0
	case p.Detail == nil || p.Detail.OldestAge == 0:
		return -1
	}
	return p.Detail.OldestAge.Seconds()
}

// Holder returns the member that holds the oldest unfinished record. Its ID is empty if there is none.
func (p Partition) Holder(members []clientlib.DescribedMember) clientlib.DescribedMember {
	if p.Detail == nil {
		return clientlib.DescribedMember{}
	}
	for _, m := range members {
		if m.ID == p.Detail.OldestHolder {
			return m
		}
	}
	return clientlib.DescribedMember{ID: p.Detail.OldestHolder}
}

// Config returns the effective value of one group config, or "" if it has none.
func Config(ctx context.Context, admin *clientlib.Admin, group, key string) (string, error) {
	entries, err := admin.Configs(ctx, clientlib.GroupResource(group), key)
	for _, e := range entries {
		if e.Name == key && e.Value != nil {
			return *e.Value, err
		}
	}
	return "", err
}

// timedOut reports whether an operation ended only because of a deadline that is earlier than that of ctx.
func timedOut(ctx context.Context, err error) bool {
	return errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil
}

// DetailJSON is the state of a share partition on its leader.
type DetailJSON struct {
	Acquired           int64  `json:"acquired"`
	Delayed            int64  `json:"delayed"`
	WindowFull         bool   `json:"windowFull"`
	DeadLettersPending int64  `json:"deadLettersPending"`
	DeadLettersLost    int64  `json:"deadLettersLost"`
	DeadLetterError    string `json:"deadLetterError"`
}

// JSONOf returns the form in which the CLI prints a detail.
func JSONOf(d *clientlib.ShareDetail) *DetailJSON {
	return &DetailJSON{d.Acquired, d.Delayed, d.WindowFull, d.DeadLettersPending, d.DeadLettersLost, d.DeadLetterError}
}
