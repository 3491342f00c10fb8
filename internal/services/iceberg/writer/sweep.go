package writer

import (
	"context"

	"odradek/internal/services/iceberg/table"
)

const (
	// firstSweepMs bounds the wait for a writer's first sweep, so that regular restarts do not prevent all sweeps.
	firstSweepMs = 600_000
	// filesPerSweep bounds the memory of the queue.
	filesPerSweep = 1 << 20
)

// sweeper deletes files by evidence: the name has the current table UUID and generation, the table has reached the
// name's sequence number, and no snapshot references the file. No later commit can add such a file.
type sweeper struct {
	scope    string // the location and the name prefix of the queued files
	sequence int64  // the table's last sequence number
	nextScan int64
	// readersUntil is the end of the retention time of the snapshots that expired early. Queries may still use them.
	readersUntil int64
	queue        []fileName
	deleteAt     int64
}

func (s *sweeper) run(ctx context.Context, v *view) error {
	now := v.Now()
	retention := min(v.SnapshotRetentionMs, 1<<60) // prevents an overflow
	if scope := v.directory + v.namePrefix(); scope != s.scope || v.metadata.LastSequence < s.sequence {
		*s = sweeper{scope: scope, nextScan: now + min(retention, firstSweepMs)}
	}
	s.sequence = v.metadata.LastSequence
	if v.expiredEarly {
		s.readersUntil = now + retention
	}
	if len(s.queue) == 0 && now >= s.nextScan {
		garbage, err := v.findGarbage(ctx)
		if err != nil {
			return err
		}
		s.queue, s.deleteAt, s.nextScan = garbage, s.readersUntil, now+retention
	}
	deadline := v.Now() + v.Limits.TurnMs
	for n := 0; len(s.queue) > 0 && now >= s.deleteAt && n < v.Limits.Deletes && v.Now() < deadline; n++ {
		if err := v.Files.Store.Delete(ctx, v.key(s.queue[0])); err != nil {
			return err
		}
		s.queue = s.queue[1:]
	}
	return nil
}

func (v *view) findGarbage(ctx context.Context) (garbage []fileName, err error) {
	referenced, err := v.referencedFiles(ctx)
	if err != nil {
		return nil, err
	}
	for _, directory := range []string{dataDirectory, manifestDirectory} {
		err := v.Files.List(ctx, v.directory+directory+v.namePrefix(), func(key string) {
			name, own := v.parseName(key)
			if own && name.sequence <= v.metadata.LastSequence && !referenced[name] && len(garbage) < filesPerSweep {
				garbage = append(garbage, name)
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return garbage, nil
}

// referencedFiles fails unless it can read the manifests of all snapshots.
func (v *view) referencedFiles(ctx context.Context) (map[fileName]bool, error) {
	referenced, visited := map[fileName]bool{}, map[string]bool{}
	add := func(uri string) {
		if name, own := v.parseName(uri); own {
			referenced[name] = true
		}
	}
	for _, s := range v.metadata.Snapshots {
		add(s.ManifestList)
		list, err := v.Files.ReadManifestList(ctx, s)
		if err != nil {
			return nil, err
		}
		for _, m := range list {
			if visited[m.Path] {
				continue
			}
			visited[m.Path] = true
			add(m.Path)
			err := v.Files.ReadManifest(ctx, m, func(e *table.Entry) error {
				add(e.File.Path)
				return nil
			})
			if err != nil {
				return nil, err
			}
		}
	}
	return referenced, nil
}
