package object

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
)

var (
	testRoot   = Root{Prefix: "a/b/", Store: record.UUID{1}}
	testStream = stream.ID{Topic: record.UUID{2}, Partition: 3}
)

// samples returns one value of each kind, in which every field is set.
func samples() []Content {
	source, pack := Origin{testRoot, record.UUID{4}}, tier.Pack{Point: 5, Broker: 6, Random: 7}
	entries := []Entry{{10, 20, 1, 2, source, true, 3, 4, 5, 6, 7}, {20, 30, 1, 2, source, true, 3, 4, 5, -1, 7},
		{35, 40, 1, 2, Origin{}, false, 3, 4, 5, 6, 7}}
	chunks := []Chunk{{10, 15, 60, 100, 8, 9}, {15, 20, 160, 100, -1, 9}}
	epochs, name := []stream.EpochStart{{Epoch: 1, Start: 2}, {Epoch: 3, Start: 14}}, Name{KindPage, 1, 2, 3}
	manifest, oldest := tier.Name{Epoch: 1, Sequence: 2, Random: 3}, tier.Oldest{End: 1, Bytes: 2, Time: 3}
	cut := contract.Cut{Stream: testStream, Epoch: 1, LogStart: 2, From: 10, End: 20, Previous: pack, Since: 3,
		Pointer: tier.Pointer{Sequence: 1, Manifest: manifest, Tiered: true, LogStart: 2, End: 3, LastEpoch: 4,
			Bytes: 5, Borrowed: 6, Damaged: 7, MaxTimestamp: 8, Oldest: oldest, Leftovers: true}}
	info := PointInfo{tier.Stored{Number: 1, Time: 2, Partial: true}, 3, 4, []int64{5}}
	return []Content{
		&Footer{testStream, 1, 2, 10, 20, chunks, []stream.AbortedTxn{{Producer: 1, First: 2, Last: 3, Stable: 4}},
			epochs, []byte{1, 2}},
		&Manifest{50, []PageRef{{name, source, Summary{1, 9, 2, 3, 4, oldest}}}, entries, epochs,
			[]Range{{30, 35}, {40, 50}}, []Name{name}, manifest},
		&Page{entries}, &Owner{record.UUID{9}}, &Conflict{},
		&Pack{[]Part{{1, 2, Header{3}}}, []PackedCut{{cut, []Run{{Range{10, 20}, 1, chunks}}, []Marker{{1, 2, true}}}}},
		&PartFooter{}, &Point{info, [32]byte{1}, []PointCut{{cut, pack, 5}}, []PointInfo{info}},
		&Catalog{[][]byte{{1}, {2, 3}}},
	}
}

func blank(v Content) Content { return reflect.New(reflect.TypeOf(v).Elem()).Interface().(Content) }

func TestEveryDamageIsDetected(t *testing.T) {
	for _, keys := range []Keyring{nil, {{1}}} {
		for _, v := range samples() {
			data, _ := keys.Marshal(v, rand.NewChaCha8([32]byte{}))
			got := blank(v)
			if _, err := append(Keyring{{2}}, keys...).OpenTail(bytes.Clone(data), got); !reflect.DeepEqual(got, v) {
				t.Fatalf("got %+v and %v, want %+v", got, err, v)
			}
			for i := range data {
				flipped := bytes.Clone(data)
				flipped[i] ^= 1
				for _, damaged := range [][]byte{flipped, bytes.Clone(data[:i])} {
					var corrupt Corrupt
					if _, err := keys.OpenTail(damaged, blank(v)); !errors.As(err, &corrupt) {
						t.Fatalf("%s, byte %d: got %v", v.kind(), i, err)
					}
				}
			}
		}
	}
}

// A change of this checksum makes existing objects unreadable. Add a format version instead.
func TestFormatsAreStable(t *testing.T) {
	var all []byte
	for _, keys := range []Keyring{nil, {{1}}} {
		for _, v := range samples() {
			data, _ := keys.Marshal(v, bytes.NewReader(make([]byte, 32)))
			all = append(all, data...)
		}
	}
	if got := fmt.Sprintf("%x", sha256.Sum256(all))[:16]; got != "14ce2b435cec8a96" {
		t.Errorf("the samples have the checksum %s", got)
	}
}

func TestUnreadableIsNotCorrupt(t *testing.T) {
	encrypted, _ := Keyring{{1}}.Marshal(&Owner{}, rand.NewChaCha8([32]byte{}))
	newer, _ := Keyring{}.Marshal(&Owner{}, nil)
	newer[posVersion]++
	binary.BigEndian.PutUint32(newer[posHeaderCRC:], record.Checksum(newer[:posHeaderCRC]))
	for want, data := range map[string][]byte{"is not configured": encrypted, "use a newer release": newer} {
		var corrupt Corrupt
		_, err := Keyring{{2}}.OpenTail(data, new(Owner))
		if err == nil || errors.As(err, &corrupt) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestEncryptedChunksCannotMove(t *testing.T) {
	random, plain := rand.NewChaCha8([32]byte{}), []byte("batches")
	first, _ := Keyring{{1}}.NewEnvelope(KindSegment, 500, random)
	second, _ := Keyring{{1}}.NewEnvelope(KindSegment, 500, random)
	sealed := first.Seal(bytes.Clone(plain), 60)
	for i, e := range []*Envelope{first, first, second} {
		c := Chunk{Pos: 60 + int64(i%2), Bytes: int64(len(plain)), CRC: record.Checksum(plain)}
		if got, err := e.OpenChunk(bytes.Clone(sealed), &c); (err == nil && bytes.Equal(got, plain)) != (i == 0) {
			t.Errorf("case %d: got %q, %v", i, got, err)
		}
	}
}

func TestKeys(t *testing.T) {
	const root, partition = "a/b/AQAAAAAAAAAAAAAAAAAAAA/", "topics/AgAAAAAAAAAAAAAAAAAAAA/3/"
	for want, name := range map[string]Name{
		"00000000000000000120-4-00000000000000ff.segment": {KindSegment, 4, 120, 255},
		"4-7-00000000000000ff.manifest":                   {KindManifest, 4, 7, 255},
		"4-7-00000000000000ff.page":                       {KindPage, 4, 7, 255},
	} {
		key := testRoot.Partition(testStream).Key(name)
		if id, got, ok := testRoot.ParseKey(key); key != root+partition+want || id != testStream || got != name || !ok {
			t.Errorf("%s is parsed as %v, %v, %t", key, id, got, ok)
		}
	}
	pack := tier.Pack{Point: 12, Broker: 1}
	for want, key := range map[Kind]string{KindPoint: testRoot.PointKey(12), KindPack: testRoot.PackKey(pack),
		KindPart: testRoot.PartKey(pack, 3), KindCatalog: testRoot.CatalogKey(CatalogRef{Point: 12})} {
		if number, kind, ok := testRoot.ParsePointKey(key); number != 12 || kind != want || !ok {
			t.Errorf("%s is parsed as %d, %s, %t", key, number, kind, ok)
		}
	}
}

func TestCacheEvictsTheLeastRecentlyUsed(t *testing.T) {
	c := NewCache(4000)
	for _, key := range "abcdaef" {
		if c.Get(string(key)) == nil {
			c.Put(string(key), key, 1<<20)
		}
	}
	c.Forget("e")
	kept := strings.Map(func(key rune) rune {
		if c.Get(string(key)) == nil {
			return -1
		}
		return key
	}, "abcdef")
	if kept != "adf" || c.used != 3000 {
		t.Errorf("the cache has %s in %d bytes", kept, c.used)
	}
}

// FuzzObjectFooter checks that any footer that is accepted survives another round trip.
func FuzzObjectFooter(f *testing.F) {
	kinds := samples()
	for i, v := range kinds {
		f.Add(uint8(i), Encode(v))
	}
	f.Fuzz(func(t *testing.T, kind uint8, data []byte) {
		first := blank(kinds[int(kind)%len(kinds)])
		if Decode(data, first) != nil {
			return
		}
		second := blank(first)
		if err := Decode(Encode(first), second); err != nil || !reflect.DeepEqual(first, second) {
			t.Fatalf("%+v becomes %+v, %v", first, second, err)
		}
	})
}

func FuzzObjectTail(f *testing.F) {
	for _, keys := range []Keyring{nil, {{1}}} {
		data, _ := keys.Marshal(&Owner{record.UUID{9}}, rand.NewChaCha8([32]byte{}))
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var owner Owner
		e, err := Keyring{{1}}.OpenTail(bytes.Clone(data), &owner)
		if err == nil && !bytes.Equal(e.AppendTail(nil, Encode(&owner)), data) {
			t.Fatalf("%x is accepted as %v", data, owner)
		}
	})
}

func FuzzObjectKey(f *testing.F) {
	f.Add(testRoot.Partition(testStream).Key(Name{KindSegment, 4, 120, 255}))
	f.Add(testRoot.PointKey(1))
	f.Fuzz(func(t *testing.T, key string) {
		id, name, ok := testRoot.ParseKey(key)
		if _, _, point := testRoot.ParsePointKey(key); ok && (point || testRoot.Partition(id).Key(name) != key) {
			t.Fatalf("%q is parsed as %v and %v", key, id, name)
		}
	})
}
