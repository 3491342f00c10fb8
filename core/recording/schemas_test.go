package recording

import (
	"bytes"
	"testing"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
)

func TestValidationErrorsLeakNoData(t *testing.T) {
	rejected := api.ProducePartition{Errors: []api.RecordError{{Message: record.SchemaFailure + "hunter2"}}}
	piece, _ := recordEvents(&contract.Event{Kind: contract.EvRequest,
		Request: &contract.Request{Produce: &api.ProduceRequest{Partitions: []api.ProducePartition{rejected}}}})
	if !bytes.Contains(piece, []byte(record.SchemaFailure)) || bytes.Contains(piece, []byte("hunter2")) {
		t.Errorf("recorded %q", piece)
	}
}
