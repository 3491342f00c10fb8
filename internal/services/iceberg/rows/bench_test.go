package rows

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"odradek/clientlib/schema"
	"odradek/internal/services/iceberg/rows/rowstest"
)

// BenchmarkRows converts and merges records with six fields and about 120 bytes.
func BenchmarkRows(b *testing.B) {
	const count = 20_000
	for i, types := range [][3]string{{`"long"`, `"double"`, `"string"`}, {"int64 #", "double #", "string #"},
		{`{"type":"integer"}`, `{"type":"number"}`, `{"type":"string"}`}} {
		f, tb := rowstest.All()[i].With(), newTable(b)
		for j := range 6 {
			f.Cases = append(f.Cases, rowstest.Case{Declaration: types[j%3]})
		}
		tb.frame(f.Source(), nil, "")
		records := make([]Record, count)
		for j := range records {
			text := fmt.Appendf(nil, `{"f0":%d,"f1":%d.5,"f2":"customer-%x","f3":%d,"f4":0.25,"f5":"%070d"}`,
				j, rand.N(1000), rand.Uint64(), rand.Uint32(), j)
			records[j].Value = append(schema.AppendPrefix(nil, f.Type, 1, f.Index()),
				must(tb.registry.schemas[0].Encode(text, f.Index()))...)
		}
		tb.commit(records...)
		run := func(name string, work func()) {
			b.Run(string(f.Type)+"/"+name, func(b *testing.B) {
				for b.Loop() {
					work()
				}
				b.ReportMetric(float64(b.N*count)/b.Elapsed().Seconds(), "rows/s")
			})
		}
		run("convert", func() {
			tb.records, tb.files = tb.records[:0], nil
			tb.commit(records...)
		})
		run("merge", tb.merge)
	}
}
