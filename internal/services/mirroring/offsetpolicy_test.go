package mirroring

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/record"
)

// The test enumerates the offsets of both clusters, the origins, the modes, and whether the group has moved.
func TestOffsetPolicy(t *testing.T) {
	at, values := partition{"t", 0}, []record.Offset{-1, 0, 5, 9}
	for n := range 4 * 4 * 3 * 3 * 2 {
		source, before, origin, moved := values[n%4], values[n/4%4], mirror.Origin(n/16%3), n/144 == 1
		x := offsetCopy{view: &mirrorView{}, ends: map[partition]record.Offset{at: 9}, wanted: groupOffsets{},
			mode: copyMode(n / 48 % 3)}
		local := groupOffsets{}
		if source >= 0 {
			x.wanted.set("g", at, committedOffset{offset: source, epoch: record.NoEpoch})
		}
		if before >= 0 {
			local.set("g", at, committedOffset{offset: before, epoch: record.NoEpoch, origin: origin})
		}
		if moved {
			local.set("g", partition{"promoted", 0}, committedOffset{offset: 1})
		}
		plan, after, held := x.plan(local), before, x.mode == heldCopy
		if c, changed := plan.changes["g"][at]; changed {
			after = c.offset
		}
		deleted, unused := before >= 0 && after < 0, before >= 0 && source < 0 && origin == mirror.Copied && !moved
		named := plan.differing["g"] || held && plan.advancing["g"]
		for rule, broken := range map[string]bool{
			"no other partition changes":         len(plan.changes["g"]) > 1,
			"a held offset does not advance":     held && after > before,
			"other offsets reach the source's":   !held && after < source,
			"a client's offset never moves back": origin == mirror.Own && after < before,
			"other offsets follow a reset":       origin != mirror.Own && source >= 0 && after > source,
			"exactly unused copies are deleted":  deleted != unused,
			"exactly the differences are named":  named != (after != source),
		} {
			if broken {
				t.Errorf("%s: source %d, local %d of origin %d, mode %d, moved %t: got %d", rule, source, before,
					origin, x.mode, moved, after)
			}
		}
	}
}

func TestCopyOfAnEarlierReleaseFollowsAReset(t *testing.T) {
	of := func(offset record.Offset) groupOffsets {
		return groupOffsets{"g": {{"t", 0}: {offset: offset, epoch: record.NoEpoch}}}
	}
	x := offsetCopy{view: &mirrorView{}, wanted: of(2), previous: of(7)}
	if copied, consumed := x.plan(of(7)).changes, x.plan(of(8)).changes; len(copied) != 1 || len(consumed) != 0 {
		t.Errorf("the copy changes to %v, and a later commit to %v", copied, consumed)
	}
}

func TestOffsetsAreFetchedInBatches(t *testing.T) {
	groups := map[string]proto.Target{"denied": proto.Broker(0)}
	for i := range int32(300) {
		groups[fmt.Sprint("g", i)] = proto.Broker(i % 2)
	}
	codes := map[string]int16{"denied": int16(errcode.GroupAuthorizationFailed)}
	for version, want := range map[int16]int{7: 301, 8: 4} {
		var all groupOffsets
		requests := 0
		err := runProcedure(func(s *Session) (err error) {
			all, err = s.fetchOffsets(Source, groups, nil)
			return err
		}, func(c Call) (kmsg.Response, error) {
			requests++
			req := c.Request.(*kmsg.OffsetFetchRequest)
			resp := &kmsg.OffsetFetchResponse{Version: version, ErrorCode: codes[req.Group]}
			for i := 0; version >= 8 && i < len(req.Groups); i++ {
				name := req.Groups[i].Group
				resp.Groups = append(resp.Groups, kmsg.OffsetFetchResponseGroup{Group: name, ErrorCode: codes[name]})
			}
			return resp, nil
		})
		if requests != want || len(all) != 300 || codeOf(err) != errcode.GroupAuthorizationFailed {
			t.Errorf("version %d: %d requests read %d groups, with the error %v", version, requests, len(all), err)
		}
	}
}

func TestDeletionNeedsEvidence(t *testing.T) {
	for name, c := range map[string]struct {
		group, topic errcode.Code
		id           byte
		deletes      bool
	}{
		"the offset is gone":      {id: 1, deletes: true},
		"the group is gone":       {id: 1, group: errcode.GroupIDNotFound, deletes: true},
		"the group is denied":     {id: 1, group: errcode.GroupAuthorizationFailed},
		"the coordinator loads":   {id: 1, group: errcode.CoordinatorLoadInProgress},
		"the topic is denied":     {id: 1, topic: errcode.TopicAuthorizationFailed},
		"the topic is gone":       {id: 1, topic: errcode.UnknownTopicOrPartition},
		"the topic was recreated": {id: 2},
	} {
		var confirmed groupOffsets
		x := offsetCopy{source: &cluster{brokers: []int32{1},
			topics: map[string]*clusterTopic{"t": {id: record.UUID{1}}}}}
		err := runProcedure(func(s *Session) (err error) {
			confirmed, err = s.confirmChanges(&x, groupOffsets{"g": {{"t", 0}: absentOffset}},
				groupOffsets{"g": {{"t", 0}: {offset: 3}}})
			return err
		}, func(call Call) (kmsg.Response, error) {
			if _, ok := call.Request.(*kmsg.OffsetFetchRequest); ok {
				return &kmsg.OffsetFetchResponse{ErrorCode: int16(c.group)}, nil
			}
			return &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{{Topic: new("t"),
				TopicID: [16]byte{c.id}, ErrorCode: int16(c.topic),
				Partitions: make([]kmsg.MetadataResponseTopicPartition, 1)}}}, nil
		})
		if (len(confirmed) == 1) != c.deletes || (err == nil) != c.deletes {
			t.Errorf("%s: confirmed %v, with the error %v", name, confirmed, err)
		}
	}
}
