package iceberg

import (
	encoding "encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"

	"odradek/clientlib/schema"
)

const orderSchema = `{"type":"record","name":"Order","fields":[{"name":"id","type":"long"},` +
	`{"name":"created","type":"long"},{"name":"amount","type":"double"},{"name":"customer","type":"string"},` +
	`{"name":"status","type":"string"},{"name":"note","type":"string"}]}`

// orderSchemaID is the ID of the first schema in a registry.
const orderSchemaID = 1

// orders returns values of orderSchema with consecutive IDs. Each has about 122 bytes.
func orders(first, count int) [][]byte {
	random := rand.New(rand.NewPCG(1, uint64(first)))
	statuses := strings.Fields("created pending shipped settled")
	words := strings.Fields("please leave the parcel at front door or call before delivery gift wrap fragile by noon")
	values := make([][]byte, count)
	for i := range values {
		id := int64(first + i)
		v := schema.AppendPrefix(make([]byte, 0, 128), schema.Avro, orderSchemaID, nil)
		v = encoding.AppendVarint(v, id)
		v = encoding.AppendVarint(v, 1_800_000_000_000+10*id+random.Int64N(10))
		v = encoding.LittleEndian.AppendUint64(v, math.Float64bits(float64(random.IntN(100_000))/100))
		const noteBytes = 73
		note := fmt.Appendf(make([]byte, 0, 96), "%016x", random.Uint64())
		for len(note) < noteBytes {
			note = append(append(note, ' '), words[random.IntN(len(words))]...)
		}
		for _, text := range []string{fmt.Sprintf("customer-%06d", random.IntN(1_000_000)),
			statuses[random.IntN(len(statuses))], string(note[:noteBytes])} {
			v = append(encoding.AppendVarint(v, int64(len(text))), text...)
		}
		values[i] = v
	}
	return values
}
