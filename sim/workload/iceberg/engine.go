package iceberg

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"odradek/core/base/prng"
	"odradek/internal/base/iceberg/columns"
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

// runEngine runs jobs. Each may make several commits before a writer notices.
func (r *run) runEngine(s *workload.Script) {
	for r.pause(s, 5); r.inFaultPhase(); r.pause(s, 5) {
		if e := r.newEngine(s); e != nil {
			e.runJob(s)
		}
	}
	if e := r.newEngine(s); e != nil && e.base.Properties[tablecheck.CollectionKey] != "" {
		e.setProperties(true, 1) // the deadlines of the final checks depend on these
	}
}

func (e *engine) runJob(s *workload.Script) {
	if e.run.opt.RollsBack && s.OneIn(2) {
		e.rollBack(scenario.Pick(e.rng, e.base.Snapshots...).ID)
	}
	if s.OneIn(4) {
		e.evolve()
	}
	for range e.rng.IntN(3) {
		e.addSnapshot()
	}
	if s.OneIn(2) {
		e.expire()
	}
	if s.OneIn(6) {
		e.removeOrphans()
	}
	if s.OneIn(5) {
		e.setProperties(s.OneIn(2), scenario.Pick(e.rng, 1, 12))
	}
	if e.run.opt.Renames && s.OneIn(2) {
		e.rename()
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

// expire also deletes the files that only the expired snapshots referenced.
func (e *engine) expire() {
	r, before := e.run, e.base.Snapshots
	var change table.Change
	for _, s := range e.base.Snapshots {
		if s != e.base.Current {
			change.Expire = append(change.Expire, s.ID)
		}
	}
	e.commit("expires all old snapshots", e.apply(change))
	for _, key := range r.objects.Keys() {
		if r.check.IsReferenced(key, before) && !r.check.IsReferenced(key, e.base.Snapshots) {
			r.objects.Remove(key)
		}
	}
}

func (e *engine) newFile() string { return fmt.Sprintf("%s/other/%x", e.base.Location, e.rng.Uint64()) }

// evolve adds a column, or changes the partition spec.
func (e *engine) evolve() {
	m := e.base
	if e.rng.IntN(2) == 0 {
		id := m.LastColumnID + 1
		added := columns.Field{ID: id, Name: fmt.Sprint("added_", id), Type: columns.Of(columns.Long)}
		schema := columns.Schema{ID: m.NextSchemaID, Fields: append(slices.Clone(m.Schema.Fields), added)}
		e.commit("adds a column", e.apply(table.Change{Schema: &schema, LastColumnID: id}))
		return
	}
	by := func(transform, column string) table.Spec {
		id, _ := m.Schema.FieldID(column)
		return table.SpecBy(transform, column, id)
	}
	spec := scenario.Pick(e.rng, table.Spec{}, by("hour", "_kafka_timestamp"), by("identity", "_kafka_partition"),
		by("truncate[10]", "_kafka_offset"))
	e.commit("partitions the table by "+spec.String(), e.apply(table.Change{Spec: m.NumberSpec(spec)}))
}

func (e *engine) setProperties(collects bool, minSnapshots int) {
	properties := map[string]string{tablecheck.CollectionKey: fmt.Sprint(collects),
		tablecheck.MinSnapshotsKey: fmt.Sprint(minSnapshots)}
	e.commit(fmt.Sprint("sets ", properties), e.apply(table.Change{Properties: properties}))
}

// rename waits until a writer has stored the table's identity, which a writer's status would report as missing.
func (e *engine) rename() {
	r := e.run
	isIdentity := func(key string) bool { return strings.HasPrefix(key, ".odradek-table") }
	if !slices.ContainsFunc(r.objects.Keys(), isIdentity) {
		return
	}
	r.name = table.Name{Namespace: scenario.Pick(e.rng, namespace, "archive"),
		Table: scenario.Pick(e.rng, topicName, "sales")}
	r.w.Note("table", "operator: another engine renames the table to "+r.name.String())
}

// removeOrphans spares the files of commits in progress, as the age limit of a real engine should.
func (e *engine) removeOrphans() {
	r := e.run
	r.w.Note("table", "operator: another engine removes orphan files")
	for _, key := range r.objects.Keys() {
		uploaded, isTableFile := r.uploadedAt[key]
		inProgress := uploaded >= e.base.LastSequence
		if (isTableFile && !inProgress || strings.Contains(key, "/other/")) &&
			!r.check.IsReferenced(key, e.base.Snapshots) {
			r.objects.Remove(key)
		}
	}
}
