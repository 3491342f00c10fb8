package recording

import (
	"bytes"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/mirror"
	"odradek/core/record"
)

func TestMirrorRequestsAreMasked(t *testing.T) {
	var b record.Builder
	b.Reset(record.PlainSpec(0))
	b.Append(1, nil, []byte("secret"), nil)
	batch, err := b.Build(nil)
	if err != nil {
		t.Fatal(err)
	}
	spec := mirror.Spec{ACLs: []string{"User:alice"}}
	for _, req := range []kmsg.Request{
		&mirror.AppendRequest{Partitions: []mirror.Append{{Batches: []mirror.Batch{mirror.Batch(batch)}}}},
		&mirror.AlterRequest{Spec: spec}, &mirror.DescribeRequest{Spec: spec},
	} {
		piece, _ := recordEvents(&contract.Event{Kind: contract.EvRequest,
			Request: &contract.Request{Key: api.Key(req.Key()), Body: req}})
		if _, err := readLastStep(piece); err != nil || bytes.Contains(piece, []byte("alice")) ||
			bytes.Contains(piece, []byte("secret")) {
			t.Errorf("the recording of %T has a user name or a value: %q, %v", req, piece, err)
		}
	}
}
