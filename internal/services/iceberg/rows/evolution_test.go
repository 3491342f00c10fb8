package rows

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"github.com/parquet-go/parquet-go"

	"odradek/internal/base/iceberg/columns"
	"odradek/internal/services/iceberg/datafile"
	"odradek/internal/testkit/need"
)

func TestEvolution(t *testing.T) {
	tb := newTable(t)
	const decimal = `d {"type":"bytes","logicalType":"decimal",`
	for _, r := range []Record{
		tb.avro("\x02\x02\xff", `a "int"`, decimal+`"precision":4}`),
		tb.avro("\x02x\x02\x02", `a "string"`, decimal+`"precision":30}`),
		tb.avro("\x04\x02\x03", `a "long"`, decimal+`"precision":4,"scale":1}`),
		tb.avro("\x06\x02y", `a "int"`, `a__string "string"`),
		tb.avro("\x02\x04\x06\x08", `A "int"`, `A_1 "int"`, `_kafka_offset "long"`, `_FILE "int"`),
		tb.avro("\x0a\x02z", `A "int"`, `a "string"`),
	} {
		tb.commit(r)
	}
	tb.verify()
	equal(t, tb.addedColumns(), "struct<a long,d decimal(30, 0),a__string string,d__decimal decimal(4, 1),"+
		"a__string_1 string,A_2 int,A_1 int,_kafka_offset_1 long,_FILE_1 int>")
	equal(t, tb.Schema.Fields[columns.KafkaCount+2].Doc, `Source field: "a"`)
	equal(t, show(withoutKafka(tb.read(byName))), `[{"a":1,"d":"-1"},{"a__string":"x","d":"2"},`+
		`{"a":2,"d__decimal":"0.3"},{"a":3,"a__string_1":"y"},{"A_1":2,"A_2":1,"_FILE_1":4,"_kafka_offset_1":3},`+
		`{"A_2":5,"a__string":"z"}]`)
}

func TestChangesByOtherEngines(t *testing.T) {
	const a = columns.KafkaCount
	type fields = []columns.Field
	added := func(k columns.Kind) func(*fields) {
		return func(f *fields) { *f = append(*f, columns.Field{ID: 99, Name: "new", Type: columns.Of(k)}) }
	}
	dropped := func(i int) func(*fields) { return func(f *fields) { *f = slices.Delete(*f, i, i+1) } }
	for name, change := range map[string]func(*fields){
		"rename":           func(f *fields) { (*f)[a].Name = "b" },
		"rename offset":    func(f *fields) { (*f)[columns.KafkaOffset].Name = "position" },
		"drop":             dropped(a),
		"drop key":         dropped(columns.KafkaKey),
		"drop value":       dropped(columns.KafkaValue),
		"drop schema ID":   dropped(columns.KafkaSchemaID),
		"drop error":       dropped(columns.KafkaError),
		"swap names":       func(f *fields) { s := (*f)[a+1].Type.Fields; s[0].Name, s[1].Name = "y", "x" },
		"drop nested":      func(f *fields) { (*f)[a+1].Type.Fields = (*f)[a+1].Type.Fields[1:] },
		"reorder":          func(f *fields) { slices.Reverse(*f); slices.Reverse((*f)[0].Type.Fields) },
		"require":          func(f *fields) { (*f)[a].Required, (*f)[columns.KafkaOffset].Required = true, true },
		"widen":            func(f *fields) { (*f)[columns.KafkaPartition].Type.Kind = columns.Long },
		"add":              added(columns.UUID),
		"add unknown type": added(columns.Unknown),
	} {
		t.Run(name, func(t *testing.T) {
			tb := newTable(t)
			r := tb.avro("\x02\x04\x06", `a "int"`, "s "+avroRecord("S", `x "int"`, `y "int"`))
			r.Key = []byte("k")
			second := Record{Value: r.Value[:6]}
			if name == "require" { // a bad row has nulls
				second = r
			}
			tb.commit(r, second)
			tb.earlier = make([]columns.Schema, 1)
			equal(t, json.Unmarshal([]byte(show(tb.Schema)), &tb.earlier[0]), nil)
			change(&tb.Schema.Fields)
			tb.verify()
			tb.commit(r, Record{})
			row := tb.read(byName)[2]
			equal(t, show([]any{row["a"], row["s"], row["_kafka_key"]}), `[1,{"x":2,"y":3},"6b"]`)
			tb.verify()
			r.Value[len(r.Value)-1] += 2
			for _, i := range []int{0, 2} {
				equal(t, must(NewMatcher(tb.Config, tb.earlier...).Matches(ctx, &tb.records[i], tb.scan()[i])), false)
			}
		})
	}
}

func TestSchemaKeepsForeignAttributes(t *testing.T) {
	const text = `{"fields":[{"id":1,"name":"a","required":true,"type":"variant","write-default":1},` +
		`{"doc":"d","id":2,"name":"b","required":false,"type":{"key":"fixed[3]","key-id":3,"type":"map",` +
		`"value":{"element":"decimal(9, 2)","element-id":5,"element-required":true,"type":"list","x":1},` +
		`"value-id":4,"value-required":false}}],"identifier-field-ids":[1],"schema-id":7,"type":"struct"}`
	var s columns.Schema
	equal(t, json.Unmarshal([]byte(text), &s), nil)
	equal(t, show(s), text)
	equal(t, s.MaxID(), 5)
}

func TestMatcherFindsEachDifference(t *testing.T) {
	for _, raw := range []bool{false, true} {
		tb := newTable(t)
		if raw {
			tb.Registry = nil
		}
		tb.commit(tb.avro("\x02\x04", `a "int"`, `b "int"`))
		tb.Registry = &tb.registry
		for name, change := range map[string]func(*Record){
			"offset":    func(r *Record) { r.Offset++ },
			"timestamp": func(r *Record) { r.Timestamp++ },
			"key":       func(r *Record) { r.Key = []byte{} },
			"headers":   func(r *Record) { r.Headers = []Header{{}} },
			"tombstone": func(r *Record) { r.Value = nil },
			"schema ID": func(r *Record) { r.Value[4]++ },
			"swap":      func(r *Record) { slices.Reverse(r.Value[5:]) },
			"truncated": func(r *Record) { r.Value = r.Value[:6] },
		} {
			r := Record{Value: slices.Clone(tb.records[0].Value)}
			if change(&r); must(NewMatcher(tb.Config).Matches(ctx, &r, tb.scan()[0])) {
				t.Errorf("raw %t: the difference %q is not found", raw, name)
			}
		}
		tb.registry.schemas = nil
		tb.verify()
	}
}

func foreignFile[T any](rows ...T) []byte {
	var out bytes.Buffer
	must(0, parquet.Write(&out, rows, parquet.MaxRowsPerRowGroup(1), parquet.Compression(&parquet.Snappy)))
	return out.Bytes()
}

func TestFilesOfOtherWriters(t *testing.T) {
	type row struct {
		ID        [16]byte `parquet:"id,uuid,id(50)"`
		Value     []byte   `parquet:"v,dict,id(7)"`
		Offset    int32    `parquet:"o,delta,id(3)"`
		Partition int32    `parquet:"p,id(2)"`
	}
	tb := newTable(t)
	tb.Schema.Fields = append(tb.Schema.Fields, columns.Field{ID: 50, Name: "id", Type: columns.Of(columns.UUID)})
	tb.files = []File{{Data: datafile.ContentOf(foreignFile(row{}, row{[16]byte{1}, []byte{2}, 3, 4}))}}
	tb.merge()
	equal(t, show(tb.read(byName)[1]),
		`{"_kafka_offset":3,"_kafka_partition":4,"_kafka_value":"02","id":"01000000000000000000000000000000"}`)
	equal(t, tb.scan()[1].Generation, -1)

	_, err := Merge(tb.Schema, []Input{inputOf(foreignFile(struct{ WithoutID int }{}))})
	equal(t, errors.Is(err, ErrUnsupported), true)

	type deletion struct {
		Path     string `parquet:"file_path,id(2147483546)"`
		Position int64  `parquet:"pos,id(2147483545)"`
	}
	var got []deletion
	want := []deletion{{"a", 1}, {"b", 7}}
	equal(t, PositionDeletes(inputOf(foreignFile(want...)), func(path string, position int64) {
		got = append(got, deletion{path, position})
	}), nil)
	equal(t, show(got), show(want))
}

func TestCorruptLengthInFooter(t *testing.T) {
	const twoBillionRowGroups = "PAR1\x49\xfc\xff\xff\xff\xff\x07\x07\x00\x00\x00PAR1"
	_, err := Merge(columns.Base(), []Input{inputOf([]byte(twoBillionRowGroups))})
	equal(t, errors.Is(err, ErrUnsupported), true)
}

var errConnection = fmt.Errorf("connection lost: %w", io.EOF)

type failingReader struct {
	io.ReaderAt
	readsLeft int
}

func (r *failingReader) ReadAt(data []byte, offset int64) (int, error) {
	r.readsLeft--
	if r.readsLeft == -1 {
		return 0, errConnection
	}
	return r.ReaderAt.ReadAt(data, offset)
}

func TestMergeReportsEveryFailedRead(t *testing.T) {
	tb := newTable(t)
	tb.commit(Record{Value: []byte("a")})
	for reads, in := 0, tb.inputs()[0]; ; reads++ {
		r := &failingReader{in.ReaderAt, reads}
		_, err := Merge(tb.Schema, []Input{{ReaderAt: r, Size: in.Size}})
		if r.readsLeft >= 0 {
			equal(t, err, nil)
			return
		}
		equal(t, err, errConnection)
	}
}

func TestSeveralPagesAndRowGroups(t *testing.T) {
	tb, random := newTable(t), rand.NewChaCha8([32]byte{})
	records := make([]Record, 400)
	for i := range records {
		records[i] = Record{Key: make([]byte, 50<<10), Headers: make([]Header, i%3)}
		must(random.Read(records[i].Key))
	}
	tb.commit(records...)
	tb.verify()
	equal(t, len(must(parquet.OpenFile(tb.inputs()[0], tb.inputs()[0].Size)).RowGroups()), 2)
	checkMetrics(tb)
}

func TestMemoryOfAWideTable(t *testing.T) {
	need.Slow(t)
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	tb := newTable(t)
	r := tb.avro(string(make([]byte, columns.MaxColumns)), intFields(columns.MaxColumns)...)
	before, b := heap(), must(NewBuilder(tb.Config))
	for range 3000 {
		must(0, b.Add(ctx, &r))
	}
	if used := heap() - before; used > 24<<20 {
		t.Errorf("the builder uses %d bytes", used)
	}
	tb.files = must(b.Flush())
	tb.Schema, _, _ = b.Schema()
	equal(t, tb.files[0].BadRows, 0)
	equal(t, Scan(tb.Schema, tb.inputs()[0], func(int64, Row) error {
		if used := heap() - before; used > 64<<20 {
			t.Errorf("the reader uses %d bytes", used)
		}
		return io.EOF
	}), io.EOF)
	tb.commit(tb.avro("\x00", `more "int"`), r)
	equal(t, show([]int64{tb.files[1].Rows, tb.files[1].BadRows}), "[2,1]")
}
