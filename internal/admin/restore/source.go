package restore

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/record"
	"odradek/core/tier"
	"odradek/disk/object"
	"odradek/disk/object/connect"
	"odradek/disk/object/points"
	"odradek/net/codec"
)

// Sentinel errors, for use with errors.Is.
var (
	ErrNotFound = errors.New("the backup, restore point or topic does not exist")
	ErrOptions  = errors.New("the options are invalid or ambiguous")
)

// kindError matches a sentinel error without including the sentinel's text in its message.
type kindError struct {
	error
	kind error
}

func (e kindError) Unwrap() []error { return []error{e.error, e.kind} }

func errorOf(kind error, format string, args ...any) error {
	return kindError{fmt.Errorf(format, args...), kind}
}

// Source specifies the location of a backup.
type Source struct {
	URL     string // in the form of tier.url
	KeyFile string // in the format of tier.encryption.key.file; empty if the backup is not encrypted
	StoreID string // empty if only one cluster has restore points at the URL
}

// backup is a parsed Source.
type backup struct {
	text   string
	url    config.TierURL
	keys   object.Keyring
	reader *points.Reader
	store  record.UUID // zero until it is chosen
}

func (s *Source) parse() (b *backup, err error) {
	b = &backup{text: s.URL}
	if b.url, err = config.ParseTierURL(s.URL); err != nil {
		return nil, errorOf(ErrOptions, "invalid --from: %w", err)
	}
	if s.StoreID != "" {
		if b.store, err = record.ParseUUID(s.StoreID); err != nil || b.store == (record.UUID{}) {
			return nil, errorOf(ErrOptions, "invalid --source %s: expected a store ID of 22 characters, which is "+
				"the name of a directory below the URL", s.StoreID)
		}
	}
	if b.keys, err = connect.ReadKeys(s.KeyFile); err != nil {
		return nil, errorOf(ErrOptions, "--key-file: %w", err)
	}
	return b, nil
}

// connect creates the reader. It needs the store's credentials.
func (b *backup) connect() error {
	store, prefix, err := connect.Open(b.text, 0)
	if err != nil {
		return fmt.Errorf("cannot use --from: %w", err)
	}
	b.reader = points.New(retryingStore{store}, prefix, b.keys)
	b.reader.Decompress, b.reader.Cache.Parallel = new(codec.Codec).Decompress, true
	return nil
}

// List returns the restore points of a backup, oldest first.
func List(ctx context.Context, from Source) ([]clientlib.RestorePoint, error) {
	b, err := from.parse()
	if err == nil {
		err = b.connect()
	}
	if err != nil {
		return nil, err
	}
	history, err := b.history(ctx, "")
	if err != nil {
		return nil, err
	}
	stored, err := history.Describe(ctx, math.MaxInt64, nil)
	list := make([]clientlib.RestorePoint, len(stored))
	for i := range stored {
		list[i] = pointOf(stored[i])
		list[i].Abandoned = history.Abandoned(stored[i].Number)
		_, list[i].Damaged = slices.BinarySearch(history.Damaged, stored[i].Number)
	}
	return list, err
}

// TopicID returns the ID that a topic has in a restore point, in Kafka's text form. It returns "" if the point does not
// have the topic.
func TopicID(ctx context.Context, from Source, point int64, topic string) (string, error) {
	b, err := from.parse()
	if err == nil {
		err = b.connect()
	}
	if err == nil && from.StoreID == "" {
		_, err = b.history(ctx, "")
	}
	if err != nil {
		return "", err
	}
	p, err := b.reader.Open(ctx, b.store, point)
	if err != nil {
		return "", err
	}
	catalog, err := p.Catalog(ctx)
	if err != nil {
		return "", err
	}
	if t, ok := catalog.Topic(topic); ok {
		return t.ID.String(), nil
	}
	return "", nil
}

func pointOf(s tier.Stored) clientlib.RestorePoint {
	return clientlib.RestorePoint{Number: s.Number, Time: time.UnixMilli(max(int64(s.Time), 0)).UTC(),
		Partial: s.Partial}
}

func timeOf(s tier.Stored) string { return pointOf(s).Time.Format(time.RFC3339Nano) }

// history selects the store if none is selected yet, and lists its restore points. own is the target cluster's store
// ID.
func (b *backup) history(ctx context.Context, own string) (*points.History, error) {
	ids, err := b.reader.Stores(ctx)
	switch {
	case err != nil:
		return nil, fmt.Errorf("cannot list the backups at --from: %w", err)
	case len(ids) == 0:
		return nil, errorOf(ErrNotFound, "there is no backup at --from: use the tier.url of the cluster that was "+
			"backed up, without a store ID")
	case b.store != record.UUID{} && !slices.Contains(ids, b.store):
		return nil, errorOf(ErrNotFound, "there is no store %s at --from; the stores there are %v", b.store, ids)
	case b.store != record.UUID{}:
		ids = []record.UUID{b.store}
	}
	var withPoints []record.UUID
	var failure error
	chosen := &points.History{}
	for _, id := range ids {
		if h, err := b.reader.History(ctx, id); err != nil || len(h.Numbers) > 0 {
			b.store, chosen, failure, withPoints = id, h, err, append(withPoints, id)
		}
	}
	if len(withPoints) <= 1 {
		return chosen, failure
	}
	var choices []string
	for _, id := range withPoints {
		has, unreadable := b.reader.List(ctx, id)
		choices = append(choices, describeStore(id, own, has, unreadable))
	}
	return nil, errorOf(ErrOptions, "several clusters have a backup at --from; select one with --source:\n%s",
		strings.Join(choices, "\n"))
}

func describeStore(id record.UUID, own string, has []tier.Stored, err error) string {
	text := "  " + id.String()
	if id.String() == own {
		text += " (this cluster)"
	}
	if err != nil {
		return fmt.Sprintf("%s: %v", text, err)
	} else if len(has) == 0 {
		return text + ": its restore points have just expired"
	}
	return fmt.Sprintf("%s: restore points from %s to %s", text, timeOf(has[0]), timeOf(has[len(has)-1]))
}
