package iceberg

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"odradek/core/prng"
	"odradek/internal/base/iceberg/columns"
	"odradek/internal/base/iceberg/values"
	"odradek/internal/services/iceberg/datafile"
	"odradek/internal/services/iceberg/table"
	"odradek/sim/mark"
	"odradek/sim/oracle/tablecheck"
	"odradek/sim/scenario"
	"odradek/sim/workload"
)

// engine is one operation of another query engine. It takes no time, and leaves the version hint stale.
type engine struct {
	run   *run
	rng   *prng.Source
	files table.Files
	base  *table.Metadata
}

// must is for the files of the current snapshot, which the oracle has read.
func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic("invariant: another engine can read and write the table: " + err.Error())
	}
}

// newEngine returns nil while the table has no snapshot.
func (r *run) newEngine(s *workload.Script) *engine {
	data, _ := r.objects.Bytes(versionKey(r.check.Version()))
	m, err := table.Parse(data)
	if err != nil || m.Current == nil {
		return nil
	}
	return &engine{run: r, rng: s.Random(), files: r.check.Files, base: m}
}

// runEngine runs maintenance jobs. Each may roll back, add snapshots and expire snapshots before a writer notices.
func (r *run) runEngine(s *workload.Script) {
	for r.pause(s, 5); r.inFaultPhase(); r.pause(s, 5) {
		e := r.newEngine(s)
		if e == nil {
			continue
		}
		if r.opt.RollsBack && s.OneIn(2) {
			e.rollBack(scenario.Pick(e.rng, e.base.Snapshots...).ID)
		}
		for range e.rng.IntN(3) {
			e.addSnapshot()
		}
		if s.OneIn(2) {
			e.expire()
		}
	}
}

func (e *engine) apply(change table.Change) []byte {
	change.Time = max(e.run.now(), e.base.LastUpdated+1)
	return must(e.base.Apply(change, e.files.URI(versionKey(e.run.check.Version())))).Encode()
}

func (e *engine) commit(action string, data []byte) {
	e.run.w.Note("table", "operator: another engine "+action)
	check(e.run.create(versionKey(e.run.check.Version()+1), data, tablecheck.Engine))
	e.base = must(table.Parse(data))
}

// rollBack does nothing if the snapshot has expired.
func (e *engine) rollBack(id int64) {
	if !slices.ContainsFunc(e.base.Snapshots, func(s *table.Snapshot) bool { return s.ID == id }) {
		return
	}
	data := e.apply(table.Change{})
	for _, field := range []string{`"current-snapshot-id":`, `"main":{"snapshot-id":`} {
		data = bytes.Replace(data, fmt.Append(nil, field, e.base.Current.ID), fmt.Append(nil, field, id), 1)
	}
	e.commit("rolls the table back", data)
	e.run.w.Reach(mark.TableRolledBack)
}

func (e *engine) expire() {
	var change table.Change
	for _, s := range e.base.Snapshots {
		if s != e.base.Current {
			change.Expire = append(change.Expire, s.ID)
		}
	}
	e.commit("expires all old snapshots", e.apply(change))
}

func (e *engine) newFile() string { return fmt.Sprintf("%s/other/%x", e.base.Location, e.rng.Uint64()) }

// addSnapshot rewrites the manifests. It also deletes a row, drops a data file or replaces one.
func (e *engine) addSnapshot() {
	ctx, m := context.Background(), e.base
	var entries [2][]table.Entry // data files and delete files
	for _, manifest := range must(e.files.ReadManifestList(ctx, m.Current)) {
		check(e.files.ReadManifest(ctx, manifest, func(entry *table.Entry) error {
			entry.Status = table.Existing
			entries[manifest.Content] = append(entries[manifest.Content], *entry)
			return nil
		}))
	}
	action := "rewrites the manifests"
	if data := entries[table.Data]; len(data) > 0 {
		i := e.rng.IntN(len(data))
		switch f := &data[i].File; e.rng.IntN(5) {
		case 0, 1:
			action, entries[1] = "deletes a row", append(entries[1], e.deleteRow(f))
		case 2:
			action, entries[table.Data] = "drops a file", slices.Delete(data, i, i+1)
		case 3:
			if len(entries[1]) == 0 {
				content := must(e.files.Read(ctx, f.Path))
				action, f.Path = "replaces a file", e.newFile()
				check(e.files.Write(ctx, f.Path, content))
			}
		}
	}
	s := &table.Snapshot{ID: int64(e.rng.Uint64() >> 1), Parent: &m.Current.ID, Sequence: m.LastSequence + 1,
		Time: e.run.now(), ManifestList: e.newFile(), Summary: map[string]string{"operation": "overwrite"}}
	var list []table.Manifest
	for content, files := range entries {
		if len(files) > 0 {
			list = append(list, must(e.files.WriteManifest(ctx, table.Manifest{Path: e.newFile(),
				Content: int32(content), Sequence: s.Sequence, SnapshotID: s.ID}, m.Schema, files)))
		}
	}
	check(e.files.WriteManifestList(ctx, s, list))
	e.commit(action, e.apply(table.Change{Snapshot: s}))
}

// deleteRow writes a position delete file. Only some manifest entries name its target.
func (e *engine) deleteRow(target *table.DataFile) table.Entry {
	w := datafile.NewWriter(columns.Schema{Fields: []columns.Field{
		{ID: 2147483546, Name: "file_path", Type: columns.Of(columns.String)},
		{ID: 2147483545, Name: "pos", Type: columns.Of(columns.Long)}}})
	position := int64(e.rng.IntN(int(target.Rows)))
	w.Append(new(values.Nested([]values.Value{values.Bytes([]byte(target.Path)), values.Int(position)})))
	data := must(w.Close()).Data.Bytes()
	file := table.DataFile{Content: table.PositionDeletes, Path: e.newFile(), Format: "PARQUET", Rows: 1,
		Size: int64(len(data)), Referenced: scenario.Pick(e.rng, nil, &target.Path)}
	check(e.files.Write(context.Background(), file.Path, data))
	return table.Entry{Status: table.Added, File: file}
}
