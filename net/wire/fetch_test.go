package wire

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
)

func TestOldFetchVersionsGetARetriableStorageError(t *testing.T) {
	resp := &api.FetchResponse{Partitions: []api.FetchResult{{Topic: "a", Err: errcode.KafkaStorageError}}}
	for version, want := range map[int16]errcode.Code{5: errcode.NotLeaderOrFollower, 6: errcode.KafkaStorageError} {
		body, _, _ := appendFetchResponse(nil, nil, resp, version, 0)
		decoded := kmsg.FetchResponse{Version: version}
		if err := decoded.ReadFrom(body); err != nil {
			t.Fatal(err)
		}
		if got := errcode.Code(decoded.Topics[0].Partitions[0].ErrorCode); got != want {
			t.Errorf("version %d has the error %v, expected %v", version, got, want)
		}
	}
}
