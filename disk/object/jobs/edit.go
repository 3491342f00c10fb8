package jobs

import (
	"cmp"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
)

// edit builds the next version of the manifest that the job's tier pointer references.
type edit struct {
	*task
	old     *object.Index
	pointer tier.Pointer // commit fills in the name and the summary

	pages    []page
	entries  []object.Entry // those that follow the pages
	epochs   stream.Epochs
	damaged  []object.Range // in any order
	pending  []object.Name
	previous tier.Name
	written  int // number of pages written
}

type page struct {
	ref     object.PageRef
	entries []object.Entry // nil until loaded; shared with the cache unless changed is set
	changed bool
}

func (t *task) edit() (*edit, error) {
	index, err := t.index()
	if err != nil {
		return nil, err
	}
	return t.editOf(index), nil
}

func (t *task) editOf(old *object.Index) *edit {
	e := &edit{task: t, old: old, pointer: t.job.Pointer.Next(), entries: slices.Clone(old.Entries),
		damaged: slices.Clone(old.Damaged), previous: t.job.Pointer.Manifest}
	for _, ref := range old.Pages {
		e.pages = append(e.pages, page{ref: ref})
	}
	if old.End == e.pointer.End {
		e.epochs = stream.NewEpochs(old.Epochs)
	} else { // there is no manifest, or the core has moved the end of an empty pointer
		e.damaged = append(e.damaged, object.Range{From: old.End, To: e.pointer.End})
	}
	return e
}

func (e *edit) load(p *page) (err error) {
	if p.entries == nil {
		p.entries, err = e.old.Page(e.ctx, &p.ref)
	}
	return err
}

// supersede schedules an object for deletion, unless it is borrowed from the source of a restore.
func (e *edit) supersede(name object.Name, source object.Origin) {
	if !source.Borrowed() {
		e.pending = append(e.pending, name)
	}
}

// oldest describes the first object. It sends no request to the store.
func (e *edit) oldest() (tier.Oldest, bool) {
	entries := e.entries
	if len(e.pages) > 0 {
		if entries = e.pages[0].entries; entries == nil {
			return e.pages[0].ref.Oldest, true
		}
	}
	if len(entries) == 0 {
		return tier.Oldest{}, false
	}
	return object.Summarize(entries[:1]).Oldest, true
}

// dropWhile drops objects, oldest first, for as long as drop returns true. It calls drop once for each object.
func (e *edit) dropWhile(drop func(tier.Oldest) bool) error {
	for o, ok := e.oldest(); ok && drop(o); o, ok = e.oldest() {
		entries := &e.entries
		if len(e.pages) > 0 {
			if err := e.load(&e.pages[0]); err != nil {
				return err
			}
			entries = &e.pages[0].entries
		}
		e.supersede((*entries)[0].Name(), (*entries)[0].Source)
		if *entries = (*entries)[1:]; len(*entries) == 0 && len(e.pages) > 0 {
			e.supersede(e.pages[0].ref.Name, e.pages[0].ref.Source)
			e.pages = e.pages[1:]
		}
	}
	return nil
}

func (e *edit) dropAll() error { return e.dropWhile(func(tier.Oldest) bool { return true }) }

// dropDeleted drops the objects that are entirely below the log start.
func (e *edit) dropDeleted() error {
	return e.dropWhile(func(o tier.Oldest) bool { return o.End <= e.pointer.LogStart })
}

// commit writes the manifest, and makes its pointer the job's result.
func (e *edit) commit() error {
	p := &e.pointer
	if err := e.dropDeleted(); err != nil {
		return err
	}
	m := &object.Manifest{End: p.End, Damaged: clampRanges(e.damaged, p), Previous: e.previous}
	if err := e.writePages(m); err != nil {
		return err
	}
	e.epochs.TruncateTo(p.End)
	e.epochs.StartAt(p.LogStart)
	if m.Epochs, m.Pending = e.epochs.Entries(), e.pending; len(m.Epochs) > 0 {
		p.LastEpoch = e.epochs.Latest()
	}
	summarize(m, p)
	p.Manifest, p.Leftovers = tier.Name{Epoch: e.job.Epoch, Sequence: p.Sequence, Random: e.job.Random}, false
	e.result.Pointer = *p
	return e.save(e.partition.Key(object.ManifestName(p.Manifest)), m)
}

// writePages uploads the pages that have changed or become full, and sets the pages and entries of m.
func (e *edit) writePages(m *object.Manifest) error {
	for _, p := range e.pages {
		if p.changed {
			e.supersede(p.ref.Name, p.ref.Source)
			if err := e.writePage(m, p.entries); err != nil {
				return err
			}
			continue
		}
		if p.entries != nil {
			p.ref.Summary = object.Summarize(p.entries)
		}
		m.Pages = append(m.Pages, p.ref)
	}
	for size := max(2, e.Limits.Of(pageEntries)); len(e.entries) > size; e.entries = e.entries[size:] {
		if err := e.writePage(m, e.entries[:size]); err != nil {
			return err
		}
	}
	m.Entries = slices.Clone(e.entries)
	return nil
}

func (e *edit) writePage(m *object.Manifest, entries []object.Entry) error {
	name := object.Name{Kind: object.KindPage, Epoch: e.job.Epoch, Number: e.pointer.Sequence,
		Random: e.random(e.written)}
	m.Pages, e.written = append(m.Pages, object.PageRef{Name: name, Summary: object.Summarize(entries)}), e.written+1
	return e.save(e.partition.Key(name), &object.Page{Entries: slices.Clone(entries)})
}

// summarize computes the fields of a pointer that describe the objects of its manifest.
func summarize(m *object.Manifest, p *tier.Pointer) {
	p.Bytes, p.Borrowed, p.MaxTimestamp, p.Oldest = 0, 0, record.NoTimestamp, tier.Oldest{}
	add := func(s object.Summary) {
		p.Bytes, p.Borrowed = p.Bytes+s.Bytes, p.Borrowed+s.Borrowed
		p.MaxTimestamp, p.Oldest = max(p.MaxTimestamp, s.MaxTimestamp), cmp.Or(p.Oldest, s.Oldest)
	}
	for i := range m.Pages {
		add(m.Pages[i].Summary)
	}
	if len(m.Entries) > 0 {
		add(object.Summarize(m.Entries))
	}
	p.Damaged = countOffsets(m.Damaged)
}

func countOffsets(ranges []object.Range) (n int64) {
	for _, r := range ranges {
		n += int64(r.To - r.From)
	}
	return n
}

// clampRanges sorts and merges ranges, and limits them to the offsets of a tier pointer.
func clampRanges(ranges []object.Range, p *tier.Pointer) (out []object.Range) {
	byFrom := func(a, b object.Range) int { return cmp.Compare(a.From, b.From) }
	for _, r := range slices.SortedFunc(slices.Values(ranges), byFrom) {
		if r.From, r.To = max(r.From, p.LogStart), min(r.To, p.End); r.From >= r.To {
			continue
		}
		if last := len(out) - 1; last >= 0 && r.From <= out[last].To {
			out[last].To = max(out[last].To, r.To)
		} else {
			out = append(out, r)
		}
	}
	return out
}
