package recordcmd

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"
	"time"
	"unicode/utf8"

	"odradek/clientlib"
	"odradek/internal/base/input/textfile/variants"
)

func TestInvalidLines(t *testing.T) {
	for line, want := range map[string]string{
		`{"key": "k"}`:                          `field "value" is missing`,
		`{"valueBase64": null}`:                 `field "value" is missing`,
		`{"value": "a", "valueBase64": ""}`:     `both "value" and "valueBase64"`,
		`{"value": "a", "value": "b"}`:          "appears twice",
		`{"value": {"id": 1}}`:                  "tojson",
		`{"key": 7, "value": "a"}`:              "jq -c '.key |= ",
		`{"valueBase64": "a"}`:                  `field "valueBase64": illegal base64`,
		`{"id": 1}`:                             "use odradek produce",
		`{"value": "a", "partition": -1}`:       "is negative",
		`{"value": "a", "partition": null}`:     "is null",
		`{"value": "a", "partition": 1e10}`:     "expected an integer",
		`{"value": "a", "timestamp": "today"}`:  "Unix milliseconds",
		`{"value": "a", "headers": {"a": 1}}`:   `field "headers" cannot be`,
		`{"value": "a", "headers": [null]}`:     `"headers[0]" is null`,
		`{"value":"","headers":[{"value":""}]}`: "every header needs a name",
		`{"value":"","headers":[{"key":"k"}]}`:  `"headers[0].value" is missing`,
		`{"value": "a"} {"value": "b"}`:         "unexpected data",
		`{"value": "a`:                          "truncated",
		`{`:                                     "jq -c",
		`[{"value": "a"}]`:                      "convert an array",
		`null`:                                  "is null",
		"{\"value\": \"K\xf6ln\"}":              "not UTF-8",
		`{"value": "\ud800"}`:                   "half of a character",
		`{"value": "\udc00\ud800"}`:             "half of a character",
	} {
		if _, err := ParseLine([]byte(line)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error is %v, want %q", line, err, want)
		}
	}
}

func TestExportedLineWithHalfOfACharacter(t *testing.T) {
	line := `{"topic":"t","partition":1,"offset":2,"timestamp":3,"key":null,"value":"\ud800"}`
	if r, err := ParseLine([]byte(line)); err == nil || !strings.Contains(err.Error(), "half of a character") {
		t.Errorf("got %+v, %v", r, err)
	}
}

func TestValuesOfALineAreLimited(t *testing.T) {
	// A header is three values, and the record has three more.
	for headers, want := range map[int]bool{maxLineValues/3 - 1: false, maxLineValues / 3: true} {
		list := strings.Repeat(`,{"key":"\ud800,[","value":null}`, headers)[1:]
		if got := hasTooManyValues(`{"value":"","headers":[` + list + `]}`); got != want {
			t.Errorf("%d headers: got %v", headers, got)
		}
	}
}

func TestEscapes(t *testing.T) {
	r, err := ParseLine([]byte(`{"key": "\\ud800", "value": "\ud83d\ude00\u0000\\"}`))
	if err != nil || string(r.Key) != `\ud800` || string(r.Value) != "😀\x00\\" {
		t.Errorf("got %+v, %v", r, err)
	}
}

func FuzzRecordRoundTrip(f *testing.F) {
	f.Add([]byte("k"), []byte("\xff\x00"), "\xfe", []byte{}, int64(1), uint8(0))
	f.Add([]byte{}, []byte("\ufffd\u2028\\ud800\r\n"), "", []byte("\xed\xa0\x80"), int64(0), uint8(5))
	f.Fuzz(func(t *testing.T, key, value []byte, name string, header []byte, timestamp int64, nulls uint8) {
		orNull := func(data []byte, bit uint8) []byte {
			if nulls&bit != 0 {
				return nil
			}
			return append([]byte{}, data...)
		}
		want := &clientlib.Consumed{Topic: "t", Partition: 3, Offset: 7, Timestamp: time.UnixMilli(max(timestamp, 0)),
			Key: orNull(key, 1), Value: orNull(value, 2),
			Headers: []clientlib.Header{{Key: name, Value: orNull(header, 4)}, {Key: name, Value: orNull(key, 8)}}}
		line, _ := json.Marshal(toJSON(want))
		if got, err := ParseLine(line); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v", line, got, err)
		}
		if !scanExported(string(line), &recordJSON{}) {
			t.Errorf("%s misses the fast path", line)
		}
		if _, err := ParseLine(line[:int(uint64(timestamp)%uint64(len(line)))]); err == nil {
			t.Errorf("a part of %s is accepted", line)
		}
	})
}

// FuzzRecordLine checks that an accepted line is a fixed point of export and import, and that the fast
// path agrees with the strict decoder.
func FuzzRecordLine(f *testing.F) {
	f.Add([]byte(`{"partition":0,"timestamp":5,"keyBase64":"/w==","value":"\ud83d\ude00","headers":[]}`))
	f.Add([]byte(`{"Value":null,"Headers":[{"keyBase64":"","value":""}]}`))
	f.Add([]byte(`{"topic":"t","partition":1,"offset":20,"timestamp":-1,"key":null,"keyBase64":"","value":"\"\u00e4",` +
		`"headers":[{"key":"a","value":null,"valueBase64":"/w=="},{"key":"","value":"b"}]}`))
	f.Fuzz(func(t *testing.T, line []byte) {
		if fast := (recordJSON{}); utf8.Valid(line) && scanExported(string(line), &fast) {
			if strict, err := decodeStrictly(string(line)); err != nil || !reflect.DeepEqual(fast, strict) {
				t.Errorf("%s: the fast path has %+v, and the strict decoder %+v, %v", line, fast, strict, err)
			}
		}
		first, err := ParseLine(line)
		if err != nil {
			return
		}
		first.Partition, first.Timestamp = 0, time.UnixMilli(1)
		again, _ := json.Marshal(toJSON(first))
		if second, err := ParseLine(again); err != nil || !reflect.DeepEqual(first, second) {
			t.Errorf("%s became %s: %v", line, again, err)
		}
	})
}

// readValues returns the values of an input, the last line number and the error that ended it.
func readValues(t *testing.T, source io.Reader) (values string, line int64, err error) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	in := newRecordReader(ctx, source, 100, 0, nil)
	for {
		r, err := in.next()
		if err != nil {
			return values, in.line, err
		}
		values += string(r.Value) + ";"
	}
}

func TestRecordReader(t *testing.T) {
	const first, second = `{"value": "Köln"}`, `{"value": "東京"}`
	for name, text := range variants.Of(first + "\n\n \t\n" + second) {
		values, line, err := readValues(t, iotest.OneByteReader(strings.NewReader(text)))
		if values != "Köln;東京;" || line != 4 || err != io.EOF {
			t.Errorf("%s: got %s, line %d, %v", name, values, line, err)
		}
	}
	broken := errors.New("input/output error")
	values, line, err := readValues(t, io.MultiReader(strings.NewReader(first+"\n"+second), iotest.ErrReader(broken)))
	if values != "Köln;" || line != 2 || !errors.Is(err, broken) {
		t.Errorf("after a read error: got %s, line %d, %v", values, line, err)
	}
	_, line, err = readValues(t, strings.NewReader(first+"\n"+strings.Repeat(" ", 100)+second))
	if line != 2 || !strings.Contains(err.Error(), "longer than 100 bytes") {
		t.Errorf("a long line: line %d, %v", line, err)
	}
}

func BenchmarkParseLine(b *testing.B) {
	line := `{"topic":"t","partition":1,"offset":20,"timestamp":1769860800000,"key":"alice","value":"{\"id\":1,` +
		strings.Repeat("x", 90) + `}","headers":[{"key":"trace","value":"7f"}]}`
	for name, text := range map[string]string{"exported": line, "edited": " " + line} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if _, err := ParseLine([]byte(text)); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
