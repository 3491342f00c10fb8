package quorum

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// disk returns the directory ID of a test node.
func disk(id record.NodeID) record.UUID { return record.UUID{1, byte(id)} }

func voter(id record.NodeID) image.Voter {
	return image.Voter{ID: id, DirectoryID: disk(id), Max: 1,
		Endpoints: []image.VoterEndpoint{{Name: "C", Host: fmt.Sprint("h", id), Port: 9093}}}
}

func votersOf(ids ...record.NodeID) []image.Control {
	set := new(image.Voters)
	for _, id := range ids {
		set.Voters = append(set.Voters, voter(id))
	}
	return []image.Control{&image.KRaftVersion{Level: 1}, set}
}

func configOf(self record.NodeID) Config {
	return Config{Self: self, Directory: disk(self), Listener: "C", Endpoints: voter(self).Endpoints, ClusterID: "c",
		ElectionMs: 100, FetchMs: 200, BackoffMs: 50, RetryMs: 5, MaxBytes: 1 << 20, Limits: stream.RollLimits{Bytes: 1 << 20}}
}

// testQuorum is a Quorum whose disk operations complete immediately.
type testQuorum struct {
	*Quorum
	t   *testing.T
	now int64
}

// dynamicQuorum boots a node that followed node 2 in epoch 4. Its log has 9 offsets, with a voter set at offset 2.
func dynamicQuorum(t *testing.T, cfg Config, ids ...record.NodeID) *testQuorum {
	t.Helper()
	log := stream.NewLog(stream.Metadata, 0, 0, 9, 9, []stream.Segment{{}}, []stream.EpochStart{{Epoch: 4}})
	d := bootQuorum(t, cfg, log, []byte(follows))
	d.Take(2, votersOf(ids...))
	d.do(func(f *Facts) { d.Loaded(0, f) })
	return d
}

func bootQuorum(t *testing.T, cfg Config, log stream.Log, state []byte) *testQuorum {
	t.Helper()
	var f Facts
	q, err := Boot(cfg, log, state, record.NoEpoch, prng.FromNumber(1, 1), 0, &f)
	if err != nil {
		t.Fatal(err)
	}
	q.Stored(0, f.Version, &f)
	return &testQuorum{Quorum: q, t: t}
}

func emptyLog() stream.Log { return stream.NewLog(stream.Metadata, 0, 0, 0, 0, nil, nil) }

// do runs an action, completes the disk operations that it requests, and returns the resulting Facts.
func (d *testQuorum) do(action func(*Facts)) *Facts {
	f := new(Facts)
	if action(f); f.Write != nil {
		d.write(f.Write, f)
	}
	if f.Store != nil {
		d.Stored(d.now, f.Version, f)
	}
	d.Learn(f)
	return f
}

func (d *testQuorum) write(controls []image.Control, f *Facts) {
	b := record.Batch{Size: 100, Count: 1}
	d.Append(&b)
	if d.Take(b.BaseOffset, controls) {
		d.Settle(d.now, f)
	}
	d.OnWritten(d.Generation, d.Ends.Log)
	d.OnDurable(d.now, d.Generation, d.Ends.Log, f)
}

func (d *testQuorum) after(elapsedMs int64) *Facts {
	d.now += elapsedMs * ms
	return d.do(func(f *Facts) { d.Timeout(d.now, f) })
}

// leadingQuorum returns node 1 as the leader of epoch 5, with its first batch appended.
func leadingQuorum(t *testing.T, ids ...record.NodeID) *testQuorum {
	d := dynamicQuorum(t, configOf(1), ids...)
	if len(ids) > 1 {
		elect(t, d.Quorum)
	}
	d.now = 1000 * ms
	d.write(d.FirstControls(), new(Facts))
	return d
}

// fetchFrom sends a fetch at the log end from each of the given replicas.
func (d *testQuorum) fetchFrom(keys ...Key) *Facts {
	return d.do(func(f *Facts) {
		for _, k := range keys {
			d.Fetch(d.now, Asked{Replica: k.ID, Directory: k.Directory, Epoch: 5, Offset: d.Ends.Log, LastEpoch: 5}, nil, nil, f)
		}
	})
}

func key(id record.NodeID) Key { return Key{id, disk(id)} }

func addVoterRequest(id record.NodeID) *kmsg.AddRaftVoterRequest {
	return (&Quorum{cfg: configOf(id)}).joinRequest().(*kmsg.AddRaftVoterRequest)
}

// requestAdd sends AddRaftVoter. versions is the new voter's ApiVersions response, or nil if it does not respond.
func (d *testQuorum) requestAdd(req *kmsg.AddRaftVoterRequest, versions kmsg.Response) *Facts {
	f := d.do(func(f *Facts) { d.AddVoter(d.now, 1, req, "", f) })
	if len(f.Calls) == 0 {
		return f
	}
	return d.do(func(next *Facts) { d.Answered(d.now, f.Calls[0], versions, next) })
}

func (d *testQuorum) requestRemove(k Key) *Facts {
	return d.do(func(f *Facts) { d.RemoveVoter(d.now, 1, d.removeRequest(k).(*kmsg.RemoveRaftVoterRequest), "", f) })
}

var supportsDynamicQuorum = &kmsg.ApiVersionsResponse{SupportedFeatures: []kmsg.ApiVersionsResponseSupportedFeature{
	{Name: image.KRaftFeature, MaxVersion: 1}}}

const noResponse errcode.Code = -2

func (d *testQuorum) wantCode(what string, f *Facts, want errcode.Code) {
	d.t.Helper()
	got := noResponse
	for _, r := range f.Replies {
		switch r := r.Body.(type) {
		case *kmsg.AddRaftVoterResponse:
			got = errcode.Code(r.ErrorCode)
		case *kmsg.RemoveRaftVoterResponse:
			got = errcode.Code(r.ErrorCode)
		}
	}
	if got != want {
		d.t.Errorf("%s: %v, want %v", what, got, want)
	}
}

func (d *testQuorum) wantVoters(ids ...record.NodeID) {
	d.t.Helper()
	if !slices.Equal(d.VoterIDs(), ids) {
		d.t.Fatalf("the voters are %v, want %v", d.VoterIDs(), ids)
	}
}

// sent returns the first outgoing request of type R.
func sent[R kmsg.Request](f *Facts) (Call, bool) {
	i := slices.IndexFunc(f.Calls, func(c Call) bool { _, is := c.Body.(R); return is })
	if i < 0 {
		return Call{}, false
	}
	return f.Calls[i], true
}

// receiveFetchResponse delivers a response from leader 2 whose high watermark is the follower's log end.
func (d *testQuorum) receiveFetchResponse() *Facts {
	p := kmsg.NewFetchResponseTopicPartition()
	p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch, p.HighWatermark = 2, 4, int64(d.Ends.Log)
	resp := &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{p}}}}
	return d.do(func(f *Facts) { d.Answered(d.now, Call{To: 2, Body: d.fetchRequest()}, resp, f) })
}
