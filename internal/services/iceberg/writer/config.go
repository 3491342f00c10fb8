// Package writer copies each committed record of a topic exactly once into an Iceberg table, and maintains, verifies
// and resumes the table. It is sequential and deterministic: all I/O uses the blocking interfaces of Config. See design
// records 107 and 134. Start reading at Writer.Cycle.
package writer

import (
	"cmp"

	"odradek/core/image"
	"odradek/internal/services/iceberg/rows"
	"odradek/internal/services/iceberg/table"
)

// Config connects a topic with its table.
type Config struct {
	Catalog   table.Catalog
	Browser   table.Browser // nil if the catalog cannot rename tables
	Files     table.Files
	Namespace string
	Table     string
	Topic     string
	Log       Log
	// Registry decodes values. It is nil in raw mode. Verify and Resume need it in both modes if the table has rows
	// from schema mode.
	Registry rows.Registry
	Decoding rows.Decoding

	Maintenance         bool  // iceberg.maintenance.enable
	SnapshotRetentionMs int64 // iceberg.snapshot.retention.ms
	RetentionMs         int64 // odradek.iceberg.retention.ms; a negative value keeps all rows
	// Partitioning is odradek.iceberg.partitioning: "day", "hour" or "none". It is empty if the topic does not set it.
	Partitioning string

	// FlatMetadata puts new manifests and manifest lists directly into the metadata directory, for table buckets.
	FlatMetadata bool

	Now    func() int64  // Unix milliseconds
	Random func() uint64 // must differ between writers, because it makes file names unique
	Limits Limits
	// ExpiryPaused reports whether Now may be wrong, so that nothing must be deleted by its age. It may be nil.
	ExpiryPaused func() bool
	// History returns the lineage and the position of the committed metadata. They must be at least as new as the
	// latest result of Log.Describe. It may be nil.
	History func() (*image.Lineage, image.At)
}

// Limits bounds the work and the memory of one table. A zero field selects its default.
type Limits struct {
	BufferBytes   int64    // the memory of converted rows at which a data file is uploaded
	TurnBytes     int64    // the bytes of records after which a cycle commits
	TurnMs        int64    // the time after which a cycle commits, and after which it starts no more maintenance
	SizeClasses   [3]int64 // the upper bounds of the classes of data files that are merged
	FileBytes     int64    // the input of one merge, whose output is held in memory
	MergeCount    int      // the number of files or manifests of one class that starts a merge
	ManifestBytes int64    // the size at which a manifest is split
	Snapshots     int      // the number of untagged snapshots above which the oldest expire early
	SnapshotBytes int      // likewise, for their size in the table metadata
	Versions      int      // the number of metadata versions above which the oldest expire early
	CommitFiles   int      // the files that one commit adds or removes
	QuietMs       int64    // the time between bursts of commits that remove files; negative for none
	Deletes       int      // the files that one cycle deletes
	CompareRows   int      // the rows that Verify and Resume hold in memory
}

func (l Limits) withDefaults() Limits {
	return Limits{
		BufferBytes:   cmp.Or(l.BufferBytes, 64<<20),
		TurnBytes:     cmp.Or(l.TurnBytes, 1<<30),
		TurnMs:        cmp.Or(l.TurnMs, 10_000),
		SizeClasses:   cmp.Or(l.SizeClasses, [3]int64{1 << 20, 10 << 20, 64 << 20}),
		FileBytes:     cmp.Or(l.FileBytes, 128<<20),
		MergeCount:    max(cmp.Or(l.MergeCount, 10), 2),
		ManifestBytes: cmp.Or(l.ManifestBytes, 2<<20),
		Snapshots:     cmp.Or(l.Snapshots, 300),
		SnapshotBytes: cmp.Or(l.SnapshotBytes, 8<<20),
		Versions:      cmp.Or(l.Versions, 100),
		CommitFiles:   cmp.Or(l.CommitFiles, 5000),
		QuietMs:       cmp.Or(l.QuietMs, 60_000),
		Deletes:       cmp.Or(l.Deletes, 500),
		CompareRows:   cmp.Or(l.CompareRows, 250_000),
	}
}

func (c *Config) name() table.Name { return table.Name{Namespace: c.Namespace, Table: c.Table} }
