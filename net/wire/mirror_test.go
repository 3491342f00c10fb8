package wire

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/icebergmsg"
	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/core/security/access"
	"odradek/internal/testkit/allocs"
)

var mirrorKeys = []api.Key{api.MirrorAppend, api.AlterMirror, api.DescribeMirrors}

func filledMirrorRequest(key api.Key) kmsg.Request {
	if key != api.MirrorAppend {
		return filled(mirror.RequestForKey(key))
	}
	var batches []mirror.Batch
	for offset := range byte(2) {
		data := record.NewReset(1).Data
		data[7] = 6 + offset
		batch, _ := record.ParseHeader(data)
		batches = append(batches, mirror.Batch(batch))
	}
	return &mirror.AppendRequest{TimeoutMs: 1, Partitions: []mirror.Append{{TopicID: record.UUID{2}, Partition: 3,
		LeaderEpoch: 4, Generation: 5, End: 6, SourceEpoch: 7, SourceStart: 8, Skips: true, Batches: batches}}}
}

func TestMirrorMessagesRoundTrip(t *testing.T) {
	for _, key := range mirrorKeys {
		req := filledMirrorRequest(key)
		if got, err := decodeBody(key, 0, req.AppendTo(nil)); err != nil || !reflect.DeepEqual(got, req) {
			t.Errorf("%v: wrote %+v, read %+v, %v", key, req, got, err)
		}
		for _, resp := range []kmsg.Response{req.ResponseKind(), filled(req.ResponseKind())} {
			_, got, err := DecodeResponse(req, AppendResponse(nil, 1, resp)[4:])
			if err != nil || !reflect.DeepEqual(got, resp) {
				t.Errorf("%v: wrote %+v, read %+v, %v", key, resp, got, err)
			}
		}
	}
}

func FuzzMirrorMessages(f *testing.F) {
	for i, key := range mirrorKeys {
		req := mirror.RequestForKey(key)
		f.Add(uint8(i), req.AppendTo(nil))
		f.Add(uint8(i), filledMirrorRequest(key).AppendTo(nil))
		f.Add(uint8(i), filled(req.ResponseKind()).AppendTo(nil))
	}
	f.Fuzz(func(t *testing.T, n uint8, body []byte) {
		key := mirrorKeys[int(n)%len(mirrorKeys)]
		var req kmsg.Request
		var err error
		if cost := allocs.Over(costFixed+costPerByte*uint64(len(body)), func() {
			req, err = decodeBody(key, 0, body)
			_ = mirror.RequestForKey(key).ResponseKind().ReadFrom(body)
		}); cost > 0 {
			t.Fatalf("%v: %d bytes allocated for %d", key, cost, len(body))
		}
		if err != nil {
			return
		}
		again := req.AppendTo(nil)
		if second, err := decodeBody(key, 0, again); err != nil || !bytes.Equal(second.AppendTo(nil), again) {
			t.Fatalf("%x is accepted, but its encoding %x is not: %v", body, again, err)
		}
	})
}

func TestMirrorAndIcebergPermissions(t *testing.T) {
	var acls []image.Record
	for i, op := range []kmsg.ACLOperation{kmsg.ACLOperationDescribe, kmsg.ACLOperationAlter,
		kmsg.ACLOperationClusterAction} {
		acls = append(acls, &image.AccessControlEntryRecord{ID: record.UUID{byte(i + 1)}, ResourceType: 4,
			ResourceName: access.ClusterName, PatternType: 3, Principal: "User:" + op.String(), Host: "*",
			Operation: int8(op), PermissionType: 3})
	}
	img, _ := image.Empty().Replay(acls, image.At{})
	for _, c := range []struct {
		req     kmsg.Request
		allowed []string
	}{
		{&mirror.DescribeRequest{}, []string{"DESCRIBE", "ALTER"}},
		{&mirror.DescribeRequest{Probe: 1}, []string{"ALTER"}},
		{&mirror.AlterRequest{}, []string{"ALTER"}},
		{&mirror.AppendRequest{}, []string{"CLUSTER_ACTION"}},
		{&icebergmsg.Request{Action: icebergmsg.Status}, []string{"DESCRIBE", "ALTER"}},
		{&icebergmsg.Request{Action: icebergmsg.Verify, Topic: "a", Job: 1}, []string{"ALTER"}},
		{&icebergmsg.Request{Action: icebergmsg.PlanResume}, []string{"ALTER"}},
		{&icebergmsg.Request{Action: icebergmsg.Resume}, []string{"ALTER"}},
	} {
		for _, user := range []string{"nobody", "DESCRIBE", "ALTER", "CLUSTER_ACTION"} {
			for _, enabled := range []bool{false, true} {
				env := &Env{Image: img, Mirrors: enabled, Iceberg: enabled,
					Rules: access.NewRules(&access.Settings{}, img, true)}
				subject := access.Subject{Principal: access.Principal{Type: "User", Name: user}, Host: "10.0.0.1"}
				v, _ := NewConn(Info{Subject: subject}).Frame(env, frameOf(1, c.req))
				if v.Submit != (enabled && slices.Contains(c.allowed, user)) {
					t.Errorf("%T by %s, with mirrors %t: submitted: %t", c.req, user, enabled, v.Submit)
				}
			}
		}
	}
}
