package wire

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/internal/testkit/strange"
)

// shareRequests returns one request for each share group API: the largest of several random ones, preferring those
// below 300 bytes.
func shareRequests() (list []kmsg.Request) {
	for _, row := range api.Served {
		if !strings.Contains(row.Name, "Share") {
			continue
		}
		generator := strange.New(1, []api.Range{row})
		largest := generator.Request()
		for range 20 {
			q := generator.Request()
			if size := len(q.AppendTo(nil)); size < 300 && size > len(largest.AppendTo(nil)) {
				largest = q
			}
		}
		list = append(list, largest)
	}
	return list
}

func FuzzShareGroupHeartbeat(f *testing.F)        { fuzzCold(f, api.ShareGroupHeartbeat) }
func FuzzShareGroupDescribe(f *testing.F)         { fuzzCold(f, api.ShareGroupDescribe) }
func FuzzShareFetch(f *testing.F)                 { fuzzCold(f, api.ShareFetch) }
func FuzzShareAcknowledge(f *testing.F)           { fuzzCold(f, api.ShareAcknowledge) }
func FuzzInitializeShareGroupState(f *testing.F)  { fuzzCold(f, api.InitializeShareGroupState) }
func FuzzReadShareGroupState(f *testing.F)        { fuzzCold(f, api.ReadShareGroupState) }
func FuzzWriteShareGroupState(f *testing.F)       { fuzzCold(f, api.WriteShareGroupState) }
func FuzzDeleteShareGroupState(f *testing.F)      { fuzzCold(f, api.DeleteShareGroupState) }
func FuzzReadShareGroupStateSummary(f *testing.F) { fuzzCold(f, api.ReadShareGroupStateSummary) }
func FuzzDescribeShareGroupOffsets(f *testing.F)  { fuzzCold(f, api.DescribeShareGroupOffsets) }
func FuzzAlterShareGroupOffsets(f *testing.F)     { fuzzCold(f, api.AlterShareGroupOffsets) }
func FuzzDeleteShareGroupOffsets(f *testing.F)    { fuzzCold(f, api.DeleteShareGroupOffsets) }
