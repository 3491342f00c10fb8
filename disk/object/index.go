package object

import (
	"context"
	"slices"
	"sort"

	"odradek/core/record"
	"odradek/core/tier"
)

// Index finds the objects of one manifest, and loads its pages as needed.
type Index struct {
	*Manifest
	Bucket    *Bucket
	Partition Partition
}

// Index loads the manifest of a pointer. A pointer without one has an empty manifest.
func (b *Bucket) Index(ctx context.Context, p Partition, pointer *tier.Pointer) (*Index, error) {
	if pointer.Manifest == (tier.Name{}) {
		return &Index{new(Manifest), b, p}, nil
	}
	m, err := Load[Manifest](ctx, b, p.Key(ManifestName(pointer.Manifest)))
	if err != nil {
		return nil, err
	}
	return &Index{m, b, p}, nil
}

// PageKey returns the key of a page.
func (x *Index) PageKey(ref *PageRef) string { return x.Partition.At(ref.Source).Key(ref.Name) }

// Page returns the entries of a page that the manifest has not dropped.
func (x *Index) Page(ctx context.Context, ref *PageRef) ([]Entry, error) {
	key := x.PageKey(ref)
	page, err := Load[Page](ctx, x.Bucket, key)
	if err != nil {
		return nil, err
	}
	return page.Live(key, ref)
}

// Live returns the entries of the page with the given key that a manifest has not dropped.
func (p *Page) Live(key string, ref *PageRef) ([]Entry, error) {
	entries := p.Entries[findEntry(p.Entries, ref.Base):]
	if len(entries) == 0 || entries[0].Base != ref.Base || entries[len(entries)-1].End != ref.End {
		return nil, &Missing{Key: key, Err: Corrupt("it is not the page that the manifest describes")}
	}
	if ref.Source.Borrowed() {
		entries = Borrow(entries, ref.Source)
	}
	return entries, nil
}

// Borrow returns a copy of entries from the manifest of source, for use in the manifest of a restored partition. The
// copies are marked as borrowed, which means that their objects are still stored under the source's keys.
func Borrow(entries []Entry, source Origin) []Entry {
	entries = slices.Clone(entries)
	for i := range entries {
		if entries[i].Restored = true; !entries[i].Source.Borrowed() {
			entries[i].Source = source
		}
	}
	return entries
}

func findEntry(entries []Entry, offset record.Offset) int {
	return sort.Search(len(entries), func(i int) bool { return entries[i].End > offset })
}

// From returns one page of consecutive entries, beginning with the first entry that ends after offset. The result is
// empty if there is no such entry.
func (x *Index) From(ctx context.Context, offset record.Offset) (entries []Entry, err error) {
	entries = x.Entries
	if i := sort.Search(len(x.Pages), func(i int) bool { return x.Pages[i].End > offset }); i < len(x.Pages) {
		entries, err = x.Page(ctx, &x.Pages[i])
	}
	return entries[findEntry(entries, offset):], err
}

// Find returns the entry that holds an offset, even if it is marked as damaged.
func (x *Index) Find(ctx context.Context, offset record.Offset) (*Entry, error) {
	entries, err := x.From(ctx, offset)
	if err != nil {
		return nil, err
	}
	if len(entries) > 0 && entries[0].Base <= offset {
		return &entries[0], nil
	}
	if err := x.Intact(Range{offset, offset + 1}); err != nil {
		return nil, err
	}
	return nil, x.lostRangeError(Range{offset, offset + 1})
}

// Intact returns an error for the first damaged range that overlaps r.
func (x *Index) Intact(r Range) error {
	for _, d := range x.Damaged {
		if max(d.From, r.From) < min(d.To, r.To) {
			return x.lostRangeError(d)
		}
	}
	return nil
}

func (x *Index) lostRangeError(r Range) error {
	return &Missing{Key: "a valid segment object in " + x.Partition.Folder(), Lost: r, Err: ErrNotFound}
}
