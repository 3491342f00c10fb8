package writer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"odradek/internal/services/iceberg/datafile"
	"odradek/internal/services/iceberg/rows"
	"odradek/internal/services/iceberg/table"
)

// The columns whose bounds the writer uses.
const (
	generationColumn = "_kafka_generation"
	offsetColumn     = "_kafka_offset"
	timestampColumn  = "_kafka_timestamp"
)

// view is one version of a table, and a later state of its topic. In that order, the table is never ahead of an intact
// log.
type view struct {
	*Config     // a copy, with the table's current name, store and properties
	metadata    *table.Metadata
	location    string // the key of the table's location, with a final slash
	directories directories
	codec       datafile.Codec
	spec        *table.Spec // of appended files; set by chooseSpec
	notes       []string
	topic       Topic
	time        int64 // taken before the topic was described
	// stored is the table's progress, which may belong to another topic. If it is nil, missing is the cause.
	stored  *Progress
	missing error
	// progress is stored, with a cursor for each partition. If stored does not apply, the cursors are at the log start.
	progress *Progress
	list     []table.Manifest // of the current snapshot; use manifests
	// expiredEarly is set once a commit has expired a snapshot within the retention time.
	expiredEarly bool
	// detached is set if no retained snapshot proves that stored applies.
	detached bool
	// skipsRows keeps check from reading data files.
	skipsRows bool
	// fixedHistory is set if the table specifies the age of its snapshots, so that none expires early.
	fixedHistory bool
	// latestOnly is the next value of Progress.LatestOnly.
	latestOnly bool
	// engineActive is set if another engine has recently written to the table.
	engineActive bool
	// newOrigin is the value of originKey for the next commit, if it differs.
	newOrigin string
	// swept has the leftovers that are deleted.
	swept []string
}

// stopError is a difference between the table and the log, which Resume resolves.
type stopError struct{ cause, topic string }

func (e *stopError) Error() string {
	return fmt.Sprintf("%s; run odradek iceberg resume %s to continue in this table, or set odradek.iceberg.table to "+
		"another table", e.cause, e.topic)
}

func (v *view) stop(format string, args ...any) error {
	return &stopError{fmt.Sprintf(format, args...), v.Topic}
}

func isStop(err error) bool {
	_, ok := errors.AsType[*stopError](err)
	return ok
}

// loadView loads an existing table.
func loadView(ctx context.Context, c Config) (*view, error) {
	c.Limits = c.Limits.withDefaults()
	l, err := c.findTable(ctx, nil)
	if err != nil {
		return nil, err
	}
	return newView(ctx, &c, l)
}

func newView(ctx context.Context, c *Config, l lookup) (*view, error) {
	m := l.metadata
	files, err := c.Files.ForTable(m)
	if err != nil {
		return nil, err
	}
	c = new(*c)
	c.Files, c.Namespace, c.Table = files, l.name.Namespace, l.name.Table
	location, err := c.Files.Directory(m.Location)
	if err != nil {
		return nil, err
	}
	v := &view{Config: c, metadata: m, location: location, time: c.Now()}
	if err := cmp.Or(v.applyProperties(), v.chooseSpec()); err != nil {
		return nil, err
	}
	v.topic, err = c.Log.Describe(ctx)
	if err != nil {
		return nil, err
	}
	v.stored, v.missing = findProgress(m)
	v.latestOnly = v.stored != nil && v.stored.LatestOnly
	if err := v.checkLineage(ctx); err != nil {
		return nil, err
	}
	v.recordEdits()
	v.progress = &Progress{Version: progressVersion, TopicID: encodeTopicID(v.topic.ID)}
	if v.continues() {
		v.progress = v.stored.clone()
	}
	p := v.progress
	p.Topic, p.Compacted = c.Topic, p.Compacted || v.topic.Compacted
	for i := len(p.Partitions); i < len(v.topic.Partitions); i++ {
		if v.continues() {
			p.Partitions = append(p.Partitions, cursorAt(0)) // an added partition
		} else {
			p.Partitions = append(p.Partitions, cursorAt(v.topic.Partitions[i].Start))
		}
	}
	p.Partitions = p.Partitions[:len(v.topic.Partitions)]
	return v, nil
}

// continues reports whether the stored progress belongs to the topic.
func (v *view) continues() bool {
	return v.stored != nil && v.stored.TopicID == encodeTopicID(v.topic.ID)
}

func (v *view) manifests(ctx context.Context) ([]table.Manifest, error) {
	if v.list == nil {
		list, err := v.Files.ReadManifestList(ctx, v.metadata.Current)
		if err != nil {
			return nil, err
		}
		v.list = list
	}
	return v.list, nil
}

func allPartitions(int32) bool { return true }

// check returns a stopError unless the log continues the table. It reads records only from the selected partitions.
func (v *view) check(ctx context.Context, selected func(partition int32) bool) error {
	err := v.checkTopic(ctx)
	if err == nil {
		err = v.checkOffsets()
	}
	if err == nil {
		err = v.checkRecords(ctx, selected)
	}
	if err == nil {
		err = v.checkHistory()
	}
	if stop, ok := errors.AsType[*stopError](err); ok { // retention may already have followed another writer's commit
		return cmp.Or[error](v.checkCurrent(ctx), stop)
	}
	return err
}

// checkHistory detects a restore or a clone even if the records that differ are deleted, or do not exist yet.
func (v *view) checkHistory() error {
	if v.History == nil || !v.continues() {
		return nil
	}
	if lineage, at := v.History(); lineage.Lacks(v.stored.Metadata, at.Offset+1) {
		return v.stop("this cluster's metadata lacks offset %d, at which the table was last written, so the cluster "+
			"was restored or cloned", v.stored.Metadata.End-1)
	}
	return nil
}

// checkCurrent returns table.ErrConflict if the table has another current snapshot by now.
func (v *view) checkCurrent(ctx context.Context) error {
	m, err := v.Catalog.Load(ctx, v.name(), v.metadata)
	if err == nil && m.CurrentID() != v.metadata.CurrentID() {
		return table.ErrConflict
	}
	return err
}

func (v *view) checkTopic(ctx context.Context) error {
	switch {
	case v.stored == nil:
		list, err := v.manifests(ctx)
		hasRows := func(m table.Manifest) bool { return m.Content == table.Data && m.LiveFiles() > 0 }
		if slices.ContainsFunc(list, hasRows) {
			return v.stop("the table has rows but no valid progress: %v", v.missing)
		}
		return err
	case !v.continues() && v.stored.Topic != v.Topic:
		return v.stop("the table belongs to the topic %s (topic ID %s)", v.stored.Topic, v.stored.TopicID)
	case !v.continues():
		return v.stop("the table has the topic ID %s, but the topic now has %s, so it was recreated or is in another "+
			"cluster", v.stored.TopicID, v.progress.TopicID)
	}
	for i := len(v.topic.Partitions); i < len(v.stored.Partitions); i++ {
		if v.stored.Partitions[i].Next > 0 {
			return v.stop("the table has records of partition %d, which the topic lacks", i)
		}
	}
	return nil
}

func (v *view) checkOffsets() error {
	for i, log := range v.topic.Partitions {
		switch next := v.progress.Partitions[i].Next; {
		case next < log.Start:
			return v.stop("offsets %d to %d of partition %d were deleted before the table had them",
				next, log.Start-1, i)
		case next > log.End:
			return v.stop("the table's next offset of partition %d is %d, but the log ends at %d, so it was restored, "+
				"cloned or truncated", i, next, log.End)
		case next > max(log.Stable, log.Start):
			return v.stop("the table's next offset of partition %d is %d, but the log has an open transaction at %d, "+
				"so it was restored, cloned or truncated", i, next, log.Stable)
		}
	}
	return nil
}

// checkRecords confirms that each cursor's last record is unchanged, and that no record follows it before the next
// offset.
func (v *view) checkRecords(ctx context.Context, selected func(int32) bool) error {
	cursors := v.progress.Partitions
	var from []Position
	for i, log := range v.topic.Partitions {
		if c := cursors[i]; selected(int32(i)) {
			from = append(from, Position{int32(i), max(c.Last, c.First, log.Start), c.Next, log.LeaderEpoch})
		}
	}
	found := make([]bool, len(cursors))
	err := readAll(ctx, v.Log, from, func(r *rows.Record) error {
		if c := cursors[r.Partition]; r.Offset != c.Last || hashRecord(r) != c.Hash {
			return v.differs(r.Partition, r.Offset)
		}
		found[r.Partition] = true
		return nil
	})
	absent := slices.DeleteFunc(from, func(at Position) bool {
		return found[at.Partition] || at.Offset != cursors[at.Partition].Last
	})
	switch {
	case err != nil || len(absent) == 0:
		return err
	case !v.progress.Compacted:
		return v.differs(absent[0].Partition, absent[0].Offset)
	case v.skipsRows:
		return nil
	}
	return v.checkPredecessors(ctx, absent)
}

func (v *view) differs(partition int32, offset int64) error {
	return v.stop("the record at offset %d of partition %d differs between the table and the log, so the log was "+
		"restored, cloned or truncated", offset, partition)
}

// attempts is how often an operation starts if the table or the log keeps changing under it.
const attempts = 3

// retry repeats an operation, which must start by loading the table.
func retry(operation func(last bool) error) (err error) {
	for i := range attempts {
		err = operation(i == attempts-1)
		if !errors.Is(err, table.ErrConflict) && !errors.Is(err, ErrLeaderChanged) && !errors.Is(err, ErrOutOfRange) {
			break
		}
	}
	return err
}
