package core

import (
	"testing"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// fetchOnBrokerListener returns the response to a fetch that does not wait.
func fetchOnBrokerListener(n *testNode, req api.FetchRequest) (resp *api.FetchResponse) {
	n.watch = func(fx *contract.Effects) {
		for _, r := range fx.Replies {
			resp = r.Fetch
		}
	}
	n.request(fields{}, api.Fetch, 12, func(r *contract.Request) { r.Fetch, r.Listener = &req, "PLAINTEXT" })
	return resp
}

func TestBrokerListenerDoesNotServeTheMetadataLog(t *testing.T) {
	n, _ := asking(t, "boot", "create topic=a")
	for _, replica := range []record.NodeID{record.NoNode, 2} {
		for _, c := range []struct {
			name string
			id   record.UUID
			want errcode.Code
		}{
			{name: stream.MetadataName, want: errcode.UnknownTopicOrPartition},
			{id: stream.MetadataTopic, want: errcode.UnknownTopicID},
		} {
			resp := fetchOnBrokerListener(n, api.FetchRequest{ReplicaID: replica, ByID: c.name == "", MaxBytes: 1 << 20,
				SessionEpoch: api.FinalSessionEpoch, Partitions: []api.FetchPartition{{Topic: c.name, TopicID: c.id,
					CurrentEpoch: n.core.Quorum().Epoch, LastFetchedEpoch: record.NoEpoch, MaxBytes: 1 << 20}}})
			if p := resp.Partitions[0]; p.Err != c.want || len(p.Extents) > 0 {
				t.Errorf("replica ID %d: the result is %+v, expected %v", replica, p, c.want)
			}
		}
	}
}

func TestSessionRepeatsADivergingEpoch(t *testing.T) {
	n, _ := asking(t, "boot", "create topic=a", "produce topic=a n=3")
	req := api.FetchRequest{ReplicaID: record.NoNode, MaxBytes: 1 << 20, Partitions: []api.FetchPartition{{Topic: "a",
		CurrentEpoch: record.NoEpoch, Offset: 5, MaxBytes: 1 << 20}}}
	for ; req.SessionEpoch < 4; req.SessionEpoch++ {
		resp := fetchOnBrokerListener(n, req)
		if len(resp.Partitions) != 1 || !resp.Partitions[0].Diverges {
			t.Fatalf("the response in session epoch %d is %+v, expected a diverging epoch", req.SessionEpoch, resp)
		}
		req.SessionID, req.Partitions = resp.SessionID, nil
	}
}
