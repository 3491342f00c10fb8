package model

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/oracle"
)

func TestDecisionNeedsItsEffectAndItsCommit(t *testing.T) {
	replay := func(img *image.Image, offset record.Offset, r image.Record) *image.Image {
		img, err := img.Replay([]image.Record{r}, image.At{Offset: offset})
		if err != nil {
			t.Fatal(err)
		}
		return img
	}
	before := replay(image.Empty(), 1, &image.TopicRecord{Name: "a", ID: record.UUID{1}})
	stored := func(value string) *image.Image {
		return replay(before, 2,
			&image.ConfigRecord{ResourceType: image.ResourceTopic, ResourceName: "a", Name: "segment.ms",
				Value: &value})
	}
	for _, c := range []struct {
		value         string
		after         *image.Image
		code          errcode.Code
		highWatermark record.Offset
		elapsedMs     int64
		want          string
	}{
		{"5", stored("5"), errcode.None, 3, 0, "<nil>"},
		{"5", stored("5"), errcode.None, 2, 0, "the high watermark is 2"},
		{"5", before, errcode.None, 3, 0, `topic a: config segment.ms is absent, expected "5"`},
		{"5", before, errcode.InvalidConfig, 3, 0, "ErrorCode is 40, expected 0"},
		{"0", before, errcode.InvalidConfig, 3, 0, "<nil>"},
		{"0", stored("0"), errcode.InvalidConfig, 3, 0, "expected no change"},
		{"5", stored("5"), errcode.RequestTimedOut, 2, 30000, "<nil>"},
		{"5", stored("5"), errcode.RequestTimedOut, 2, 100, "ErrorCode is 7, expected 0"},
		{"5", stored("6"), errcode.RequestTimedOut, 2, 30000, `is "6", expected "5"`},
		{"5", stored("5"), errcode.NotController, 2, 0, "ErrorCode is 41, expected 0"},
	} {
		d := &Decision{Node: &Broker{ID: 1}, Quorum: oracle.QuorumState{Active: true}, Before: before, After: c.after,
			Committed: before, Request: &kmsg.IncrementalAlterConfigsRequest{Resources: []alteredResource{{
				ResourceType: 2, ResourceName: "a", Configs: []alteredConfig{{Name: "segment.ms", Value: &c.value}}}}}}
		result := kmsg.IncrementalAlterConfigsResponseResource{ResourceType: 2, ResourceName: "a"}
		result.ErrorCode, result.ErrorMessage = adminResult(c.code)
		err := d.Check(&kmsg.IncrementalAlterConfigsResponse{
			Resources: []kmsg.IncrementalAlterConfigsResponseResource{result}},
			oracle.QuorumState{Active: true, HighWatermark: c.highWatermark}, c.elapsedMs)
		if got := fmt.Sprint(err); !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
