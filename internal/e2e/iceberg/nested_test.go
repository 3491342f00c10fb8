package iceberg

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/services/iceberg/rows/rowstest"
)

// Both readers accept the deepest columns, and files from before a change within a nested column.
func TestNestedColumns(t *testing.T) {
	t.Parallel()
	l := fileLake(t)
	w := newWorkload(startCluster(t, 1, l))
	same := func(declaration, value string) rowstest.Case {
		return rowstest.Case{Declaration: declaration, Input: value, Stored: value}
	}
	nest := func(opening, center, closing string) string {
		return strings.Repeat(opening, 31) + center + strings.Repeat(closing, 31)
	}
	const (
		decimal = `{"type":"bytes","logicalType":"decimal","scale":1,"precision":%d}`
		list    = `{"type":"array","items":{"type":"record","name":"E","fields":[%s]}}`
	)
	for _, cases := range [][]rowstest.Case{{
		same(`"float"`, "0.5"), {Declaration: fmt.Sprintf(decimal, 4), Input: "-1.5", Stored: `"-1.5"`},
		same(fmt.Sprintf(list, `{"name":"a","type":"int"}`), `[{"a":1},{"a":2}]`),
	}, {
		same(`"double"`, "0.1"), {Declaration: fmt.Sprintf(decimal, 30), Input: "2.5", Stored: `"2.5"`},
		same(fmt.Sprintf(list, `{"name":"b","type":"string"},{"name":"a","type":"long"}`), `[{"a":3,"b":"x"}]`),
		same(nest(`{"type":"array","items":`, `"int"`, "}"), nest("[", "1,2", "]")),
	}} {
		w.addSchema(rowstest.Avro.With(cases...), nil)
		w.transact(kgo.TryCommit, func() {})
	}
	w.compare(l, "avro")
}
