package writer

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"odradek/disk/object"
	"odradek/internal/services/iceberg/table"
)

const (
	// firstSweepMs bounds the wait for a writer's first sweep, so that regular restarts do not prevent all sweeps.
	firstSweepMs = 600_000
	// sweepIntervalMs bounds the time between two sweeps.
	sweepIntervalMs = 3600_000
	// filesPerSweep bounds the memory of the queue.
	filesPerSweep = 1 << 20
	// snapshotsPerTurn is how many snapshots a sweep reads even after its deadline, so that it outpaces the commits.
	snapshotsPerTurn = 16
)

// errSweepOutdated makes a sweep start again.
var errSweepOutdated = errors.New("another writer or engine has deleted a snapshot that the sweep has not read yet")

// sweeper deletes files by evidence, never by age. No snapshot may reference the file, and one of these must hold:
//   - Its name has the table's UUID and a sequence number that the table has reached, so no later commit can add it.
//   - It is one of the leftovers.
//   - A manifest list or a manifest that is garbage references it, so it was once part of the table.
//
// The evidence is deleted last, so another writer can complete an interrupted sweep.
type sweeper struct {
	scope    sweepScope
	sequence int64 // the table's last sequence number
	nextScan int64
	// readersUntil is the end of the retention time of the snapshots that expired early. Queries may still use them.
	readersUntil int64
	current      *sweep   // nil between sweeps
	swept        []string // the leftovers of the last completed sweep
	outside      string   // a file that a sweep has kept because it is outside the table's directories
}

// sweepScope is what the queued names depend on.
type sweepScope struct {
	uuid, location string
	directories    directories
}

// sweep is one pass, which can take many cycles. It finds the files that the snapshots reference, queues the garbage,
// and then deletes it.
type sweep struct {
	phase sweepPhase
	// visited has the hashes of the base names of the files that are referenced or queued. While the sweep deletes, it
	// has only those that newer snapshots reference. A collision keeps a file.
	visited map[uint64]bool
	// read has the URIs of the snapshots' manifest lists and manifests whose files have been visited.
	read map[string]bool
	// A sweep deletes only the evidence that was garbage at its start. Later evidence may be the last trace of a file
	// that the sweep has found referenced. It therefore keeps the table's state from the start.
	snapshots []*table.Snapshot
	sequence  int64
	leftovers leftovers

	own      []fileName
	traced   int      // the number of leftover lists and own files that have been read as evidence
	foreign  []string // URIs; each file precedes those that reference it
	deleteAt int64
}

type sweepPhase uint8

const (
	findingReferences sweepPhase = iota
	tracingGarbage
	deletingGarbage
)

func hashText(text string) uint64 { return xxhash.Sum64String(text) }

// visit reports whether a file is neither referenced nor queued yet.
func (s *sweep) visit(uri string) bool {
	hash := hashText(path.Base(uri))
	first := !s.visited[hash]
	s.visited[hash] = true
	return first
}

// run reports whether it has more work that it could do at once.
func (s *sweeper) run(ctx context.Context, v *view) (more bool, err error) {
	now, retention := v.Now(), v.SnapshotRetentionMs
	scope := sweepScope{v.metadata.UUID, v.location, v.directories}
	if scope != s.scope || v.metadata.LastSequence < s.sequence {
		*s = sweeper{scope: scope, nextScan: now + firstSweepMs}
	}
	s.sequence, s.nextScan = v.metadata.LastSequence, min(s.nextScan, now+retention)
	if v.expiredEarly {
		s.readersUntil = now + retention
	}
	defer s.report(v, now)
	if s.current == nil && now >= s.nextScan && s.sequence > 0 { // a new table may lack its directory
		s.current = &sweep{visited: map[uint64]bool{}, read: map[string]bool{},
			snapshots: v.metadata.Snapshots, sequence: s.sequence, leftovers: v.leftovers()}
		s.nextScan = now + min(retention, sweepIntervalMs)
	}
	if s.current == nil {
		return false, nil
	}
	return s.advance(ctx, v, now)
}

// advance continues the current sweep for one turn.
func (s *sweeper) advance(ctx context.Context, v *view, now int64) (more bool, err error) {
	c, deadline := s.current, now+v.Limits.TurnMs
	if c.phase == findingReferences {
		if more, err := c.visitReferenced(ctx, v, deadline); errors.Is(err, errSweepOutdated) {
			s.current, s.nextScan = nil, now
			return true, nil
		} else if more || err != nil {
			return more, err
		}
		if err := c.queueOwnFiles(ctx, v); err != nil {
			return false, err
		}
		c.phase, c.deleteAt, deadline = tracingGarbage, s.readersUntil, v.Now()+v.Limits.TurnMs
	}
	if c.phase == tracingGarbage {
		if more, err := c.trace(ctx, v, deadline); more || err != nil {
			return more, err
		}
		c.phase, c.visited = deletingGarbage, map[uint64]bool{}
	}
	if c.deleteAt = min(c.deleteAt, now+v.SnapshotRetentionMs); now < c.deleteAt {
		return false, nil
	}
	// Another engine may have added a queued file again, as add_files does.
	if more, err := c.visitReferenced(ctx, v, deadline); more || err != nil {
		return more, err
	}
	return s.deleteFiles(ctx, v, v.Now()+v.Limits.TurnMs)
}

func (s *sweeper) report(v *view, now int64) {
	if now < s.readersUntil {
		v.note("snapshots expire before iceberg.snapshot.retention.ms, because the table has too many: raise "+
			"iceberg.commit.interval.ms, or set the table property %s", snapshotAgeKey)
	}
	if s.outside != "" {
		v.note("the broker does not delete expired files outside the table's directories, such as %s", s.outside)
	}
}

func (s *sweeper) deleteFiles(ctx context.Context, v *view, deadline int64) (more bool, err error) {
	c := s.current
	for n := 0; len(c.foreign)+len(c.own) > 0; n++ {
		if n >= v.Limits.Deletes || v.Now() >= deadline {
			return true, nil
		}
		if len(c.foreign) == 0 {
			if err := c.deleteUnlessReferenced(ctx, v, v.key(c.own[0])); err != nil {
				return false, err
			}
			c.own = c.own[1:]
			continue
		}
		if key, ok := v.keyInTable(c.foreign[0]); !ok {
			s.outside = c.foreign[0]
		} else if err := c.deleteUnlessReferenced(ctx, v, key); err != nil {
			return false, err
		}
		c.foreign = c.foreign[1:]
	}
	s.current, s.swept = nil, slices.Concat(c.leftovers.Lists, c.leftovers.Statistics)
	return false, nil
}

func (s *sweep) deleteUnlessReferenced(ctx context.Context, v *view, key string) error {
	if s.visited[hashText(path.Base(key))] {
		return nil
	}
	return v.Files.Store.Delete(ctx, key)
}

// keyInTable fails for a file that may belong to another table, such as an imported one.
func (v *view) keyInTable(uri string) (string, bool) {
	key, err := v.Files.WritableKey(uri)
	roots := []string{v.location, v.directories.data, v.directories.metadata}
	return key, err == nil && slices.ContainsFunc(roots, func(root string) bool { return strings.HasPrefix(key, root) })
}

// queueOwnFiles requires that all snapshots of the view have been read.
func (s *sweep) queueOwnFiles(ctx context.Context, v *view) error {
	s.own = nil // an earlier listing may have failed
	uuid := v.metadata.UUID
	for i, d := range slices.Compact([]directories{v.directories, v.defaultDirectories()}) {
		prefixes := []string{d.data + uuid, d.manifests() + uuid, d.manifests() + "snap-"}
		if v.FlatMetadata {
			prefixes = append(prefixes, d.metadata+uuid, d.metadata+"snap-")
		}
		for _, prefix := range prefixes {
			err := v.Files.List(ctx, prefix, func(key string) {
				name, own := v.parseName(key)
				name.inLocation, name.flat = i > 0, !strings.HasPrefix(prefix, d.manifests())
				settled := own && name.sequence <= s.sequence
				if settled && !s.visited[hashText(path.Base(key))] && len(s.own) < filesPerSweep {
					s.own = append(s.own, name)
				}
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// visitReferenced reads the initial and the current snapshots that the sweep has not read yet. It returns true if the
// deadline ends it.
func (s *sweep) visitReferenced(ctx context.Context, v *view, deadline int64) (more bool, err error) {
	statistics, err := v.metadata.StatisticsFiles()
	if err != nil {
		return false, err
	}
	count := 0
	for _, snapshot := range slices.Concat(s.snapshots, v.metadata.Snapshots) {
		for _, uri := range statistics[snapshot.ID] {
			s.visit(uri)
		}
		if s.read[snapshot.ManifestList] {
			continue
		}
		if count++; count > snapshotsPerTurn && v.Now() >= deadline {
			return true, nil
		}
		err := s.visitSnapshot(ctx, v, snapshot)
		isSame := func(other *table.Snapshot) bool { return other.ID == snapshot.ID }
		if isLost(err) && !slices.ContainsFunc(v.metadata.Snapshots, isSame) {
			return false, errSweepOutdated
		} else if err != nil {
			return false, err
		}
	}
	return false, nil
}

func (s *sweep) visitSnapshot(ctx context.Context, v *view, snapshot *table.Snapshot) error {
	list, err := v.Files.ReadManifestList(ctx, snapshot)
	if err != nil {
		return err
	}
	// If the snapshot expires after a failure below, its list must remain as the evidence for the visited files.
	s.visit(snapshot.ManifestList)
	for _, m := range list {
		if s.read[m.Path] {
			continue
		}
		s.visit(m.Path)
		err := v.Files.ReadManifest(ctx, m, func(e *table.Entry) error {
			s.visit(e.File.Path)
			return nil
		})
		if err != nil {
			return err
		}
		s.read[m.Path] = true
	}
	s.read[snapshot.ManifestList] = true
	return nil
}

// trace queues the files of other engines that the garbage references. It returns true if the deadline ends it.
func (s *sweep) trace(ctx context.Context, v *view, deadline int64) (more bool, err error) {
	lists := s.leftovers.Lists
	for ; s.traced < len(lists)+len(s.own); s.traced++ {
		if v.Now() >= deadline {
			return true, nil
		}
		if s.traced < len(lists) {
			err = s.traceList(ctx, v, lists[s.traced])
		} else if name := s.own[s.traced-len(lists)]; name.kind.isMixed() && name.kind.isList() {
			err = s.traceList(ctx, v, v.Files.URI(v.key(name)))
		} else if name.kind.isMixed() {
			err = s.traceManifest(ctx, v, v.Files.URI(v.key(name)))
		}
		if err != nil {
			return false, err
		}
	}
	for _, uri := range s.leftovers.Statistics {
		s.queue(v, uri)
	}
	return false, nil
}

// queue skips the writers' own files, which the listing finds.
func (s *sweep) queue(v *view, uri string) {
	if !v.isOwnFile(uri) && s.visit(uri) {
		s.foreign = append(s.foreign, uri)
	}
}

func (s *sweep) traceList(ctx context.Context, v *view, uri string) error {
	list, err := v.Files.ReadManifestList(ctx, &table.Snapshot{ManifestList: uri})
	if err != nil {
		return s.finishTrace(v, uri, err)
	}
	for _, m := range list {
		if v.isOwnFile(m.Path) || s.visited[hashText(path.Base(m.Path))] {
			continue
		}
		if err := s.traceManifest(ctx, v, m.Path); err != nil {
			return err
		}
	}
	return s.finishTrace(v, uri, nil)
}

func (s *sweep) traceManifest(ctx context.Context, v *view, uri string) error {
	return s.finishTrace(v, uri, v.Files.ReadManifest(ctx, table.Manifest{Path: uri}, func(e *table.Entry) error {
		s.queue(v, e.File.Path)
		return nil
	}))
}

// finishTrace queues a manifest or a manifest list after an attempt to read it.
func (s *sweep) finishTrace(v *view, uri string, err error) error {
	switch {
	case errors.Is(err, object.ErrNotFound):
		s.visit(uri)
	case err == nil || isLost(err):
		s.queue(v, uri)
	default:
		return err
	}
	return nil
}

// isLost reports whether a retry cannot read a file either. Another writer or engine may have deleted it.
func isLost(err error) bool {
	return errors.Is(err, object.ErrNotFound) || errors.Is(err, table.ErrCorrupt) ||
		errors.Is(err, table.ErrUnsupported)
}
