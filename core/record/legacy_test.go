package record_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/core/record"
	"odradek/net/codec"
)

// legacySegments returns the files that testdata/legacy/Generate.java wrote with Kafka's classes.
func legacySegments(t testing.TB) map[string][]byte {
	paths, _ := filepath.Glob("testdata/legacy/*.segment")
	segments := map[string][]byte{}
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		segments[filepath.Base(path)] = data
	}
	if len(segments) != 8 {
		t.Fatalf("found the segments %v", paths)
	}
	return segments
}

func describeRecords(b *record.Batch) (out []string, err error) {
	it := b.Records(new(codec.Codec), nil)
	for it.Next() {
		r := &it.Record
		out = append(out, fmt.Sprintf("%d %d %s %s %t", b.BaseOffset+record.Offset(r.OffsetDelta), b.Timestamp(r),
			r.Key, r.Value, r.Value == nil))
	}
	return out, it.Err()
}

func TestKafkasLegacyMessagesAreRead(t *testing.T) {
	for name, data := range legacySegments(t) {
		var got, want []string
		for i := range 12 {
			at, value := 1000+i, fmt.Sprint("value", i)
			if strings.HasPrefix(name, "v0") {
				at = -1
			}
			if i == 11 {
				value = ""
			}
			want = append(want, fmt.Sprintf("%d %d key%d %s %t", i, at, i%5, value, i == 11))
		}
		for it := record.StoredBatches(data); it.Next(); {
			records, err := describeRecords(&it.Batch)
			if err = errors.Join(err, it.Batch.CheckCRC(), it.Batch.Resolve(new(codec.Codec))); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			if b := &it.Batch; int(b.BaseOffset) != len(got) || int(b.Count) != len(records) {
				t.Errorf("%s: after %d records, %d are resolved as %s", name, len(got), len(records), b.Append(nil))
			}
			got = append(got, records...)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
		if _, err := record.ParseHeader(data); !errors.Is(err, record.ErrMagic) {
			t.Errorf("%s: the parser of Produce requests returns %v", name, err)
		}
	}
}

// FuzzLegacy checks that any readable legacy message has the same records in format 2.
func FuzzLegacy(f *testing.F) {
	for _, data := range legacySegments(f) {
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		for it := record.StoredBatches(data); it.Next() && it.Batch.Legacy; {
			want, err := describeRecords(&it.Batch)
			plain, plainErr := record.Plain(&it.Batch, new(codec.Codec).Decompress)
			if (err == nil) != (plainErr == nil) {
				t.Fatalf("reading returns %v, but converting returns %v", err, plainErr)
			}
			if err != nil {
				continue
			}
			b, err := record.ParseHeader(plain)
			got, readErr := describeRecords(&b)
			if err = errors.Join(err, readErr, b.CheckCRC()); err != nil || !slices.Equal(got, want) ||
				b.LastOffset() != it.Batch.LastOffset() {
				t.Fatalf("got %q and %v, want %q", got, err, want)
			}
		}
	})
}
