package chunks

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/record"
	"odradek/core/stream"
)

const offsets = 30

// model is a reference cache that keeps the chunks in LRU order and searches them linearly.
type model struct {
	cache  Cache
	chunks []*Chunk
}

func randomStream(t *rapid.T) stream.ID {
	return stream.ID{Partition: rapid.Int32Range(0, 1).Draw(t, "partition")}
}

func (m *model) serving(id stream.ID, offset record.Offset) (list []*Chunk) {
	for _, c := range m.chunks {
		if c.Stream == id && c.Base <= offset && offset < c.Next {
			list = append(list, c)
		}
	}
	return list
}

func (m *model) add(t *rapid.T) {
	offset := rapid.Int64Range(0, offsets-1).Draw(t, "offset")
	c := &Chunk{Stream: randomStream(t), Base: record.Offset(rapid.Int64Range(0, offset).Draw(t, "base")),
		Next: record.Offset(rapid.Int64Range(offset+1, offsets).Draw(t, "next")), Bytes: offset + 1,
		Readers: rapid.IntRange(0, 1).Draw(t, "readers"), KeepUntil: rapid.Int64Range(0, 2).Draw(t, "keep")}
	free := len(m.serving(c.Stream, record.Offset(offset))) == 0
	if added := m.cache.Add(c, record.Offset(offset)); added != free {
		t.Fatalf("Add returned %t for an offset that was free=%t", added, free)
	}
	if free {
		if m.chunks = append(m.chunks, c); m.cache.Find(c.Stream, record.Offset(offset)) != c {
			t.Fatalf("%+v does not serve offset %d", c, offset)
		}
	}
}

func (m *model) use(t *rapid.T) {
	if len(m.chunks) == 0 {
		t.Skip()
	}
	i := rapid.IntRange(0, len(m.chunks)-1).Draw(t, "chunk")
	c := m.chunks[i]
	m.cache.Use(c)
	m.chunks = append(slices.Delete(m.chunks, i, i+1), c)
}

func (m *model) evict(t *rapid.T) {
	if c := m.cache.Victim(m.cache.Bytes(), m.cache.Len(), 1); c != nil {
		t.Fatalf("a cache within its limits evicts %+v", c)
	}
	got := m.cache.Victim(0, m.cache.Len(), 1)
	i := slices.IndexFunc(m.chunks, func(c *Chunk) bool { return c.Readers == 0 && c.KeepUntil <= 1 })
	if i < 0 && got != nil || i >= 0 && got != m.chunks[i] {
		t.Fatalf("the victim is %+v, want number %d", got, i)
	}
	if got != nil {
		if m.chunks = slices.Delete(m.chunks, i, i+1); !m.cache.Remove(got) || m.cache.Remove(got) {
			t.Fatal("Remove must succeed exactly once")
		}
	}
}

func (m *model) check(t *rapid.T) {
	var bytes int64
	for _, c := range m.chunks {
		bytes += c.Bytes
	}
	if m.cache.Bytes() != bytes || m.cache.Len() != len(m.chunks) {
		t.Fatalf("%d chunks of %d bytes, want %d of %d", m.cache.Len(), m.cache.Bytes(), len(m.chunks), bytes)
	}
	for _, id := range []stream.ID{{}, {Partition: 1}} {
		for offset := range record.Offset(offsets) {
			got, want := m.cache.Find(id, offset), m.serving(id, offset)
			if got == nil && len(want) > 0 || got != nil && !slices.Equal(want, []*Chunk{got}) {
				t.Fatalf("offset %d: found %+v, but %d chunks serve it", offset, got, len(want))
			}
		}
	}
}

func TestCacheMatchesModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := &model{}
		t.Repeat(map[string]func(*rapid.T){"add": m.add, "use": m.use, "evict": m.evict, "": m.check})
	})
}
