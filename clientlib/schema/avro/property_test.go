package avro

import (
	"encoding/binary"
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	codec "github.com/twmb/avro"

	"odradek/clientlib/schema"
	ft "odradek/clientlib/schema/internal/formattest"
	"odradek/internal/testkit/avrogen"
)

// appendDatum appends a random value. The generator makes the first branch of every union a primitive.
func appendDatum(dst []byte, n *node, random *rand.Rand, depth int) []byte {
	switch n.kind {
	case kindBoolean:
		return append(dst, byte(random.IntN(2)))
	case kindInt, kindLong:
		return binary.AppendVarint(dst, random.Int64N(2000)-1000)
	case kindFloat, kindDouble:
		return append(append(dst, make([]byte, n.bits()/8-2)...), byte(random.IntN(8))<<4, 0x40)
	case kindBytes, kindString:
		return append(dst, 4, 'a', byte(random.IntN(128)))
	case kindFixed:
		return append(dst, strings.Repeat("z", n.size)...)
	case kindEnum:
		return binary.AppendVarint(dst, int64(random.IntN(len(n.symbols))))
	case kindUnion:
		i := random.IntN(min(len(n.branches), max(1, 9-depth)))
		return appendDatum(binary.AppendVarint(dst, int64(i)), n.branches[i], random, depth+1)
	case kindArray, kindMap:
		for i := 0; i < random.IntN(3) && depth < 6; i++ {
			if dst = append(dst, 2); n.kind == kindMap {
				dst = append(dst, 2, byte('k'+i))
			}
			dst = appendDatum(dst, n.element, random, depth+1)
		}
		return append(dst, 0)
	}
	for _, f := range n.fields {
		dst = appendDatum(dst, f.node, random, depth+1)
	}
	return dst
}

// The schema resolution of the Avro codec library is an independent check that a compatible reader can read the
// writer's data.
func TestCompatibleReaderDecodesWriterData(t *testing.T) {
	compatible, roundTrips := 0, 0
	for seed := range uint64(400) {
		readerText, writerText := avrogen.Pair(seed)
		writer := format.Must(t, writerText)
		payload := appendDatum(nil, writer.(*parsed).root, rand.New(rand.NewPCG(seed, 0)), 0)
		if checkRoundTrip(t, writer, payload) {
			roundTrips++
		}
		if found, err := format.Must(t, readerText).Compare(writer, schema.Strict); found != nil || err != nil {
			continue
		}
		compatible++
		plain := func(text string) *codec.Schema {
			return codec.MustParse(strings.ReplaceAll(text, "logicalType", "x"))
		}
		resolved, err := codec.Resolve(plain(writerText), plain(readerText))
		if err == nil {
			_, err = resolved.Decode(payload, new(any))
		}
		if err != nil {
			t.Errorf("seed %d: %v\nreader %s\nwriter %s", seed, err, readerText, writerText)
		}
	}
	if compatible < 100 || compatible > 330 || roundTrips < 350 {
		t.Errorf("of 400 pairs, %d are compatible and %d unambiguous; the generator is unbalanced", compatible,
			roundTrips)
	}
}

func checkRoundTrip(t *testing.T, s schema.Parsed, payload []byte) (checked bool) {
	decoded, err := s.Decode(payload, nil)
	if err != nil {
		t.Fatalf("%s: %v", s.Canonical(), err)
	}
	format.CheckProperties(t, s.Canonical(), decoded)
	// With defaults, an unwrapped value can also fit an earlier branch and gain fields.
	s = format.Must(t, strings.ReplaceAll(s.Canonical(), `"default"`, `"x"`))
	var want, got any
	again := ft.RoundTrip(s, string(decoded))
	if strings.Contains(again, " fits both ") { // the output does not name the branch of a union
		return false
	}
	if json.Unmarshal(decoded, &want) != nil || json.Unmarshal([]byte(again), &got) != nil ||
		!reflect.DeepEqual(got, want) {
		t.Errorf("%s changes %s to %s", s.Canonical(), decoded, again)
	}
	return true
}

func FuzzAvro(f *testing.F) {
	for seed := range uint64(12) {
		_, text := avrogen.Pair(seed)
		s := format.Must(f, text)
		payload := appendDatum(nil, s.(*parsed).root, rand.New(rand.NewPCG(seed, 0)), 0)
		decoded, _ := s.Decode(payload, nil)
		f.Add(text, payload)
		f.Add(text, decoded)
	}
	f.Fuzz(func(t *testing.T, text string, data []byte) { format.CheckProperties(t, text, data) })
}
