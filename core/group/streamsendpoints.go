package group

import (
	"slices"

	"github.com/cespare/xxhash/v2"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/group/streamsgroup"
	"odradek/core/image"
)

type (
	endpointPartitions = kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpoint
	activePartitions   = kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointActivePartition
	standbyPartitions  = kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointStandbyPartition
)

// endpoints lists, for interactive queries, the input partitions of each member that has an endpoint.
func (sg *streamsGroup) endpoints(img *image.Image) []endpointPartitions {
	list, l := []endpointPartitions{}, sg.viewAt(img).layout
	for _, m := range sg.members {
		if m.Endpoint == nil {
			continue
		}
		e := endpointPartitions{UserEndpoint: kmsg.Endpoint{Host: m.Endpoint.Host, Port: m.Endpoint.Port},
			ActivePartitions: inputPartitions(img, l, m.Assigned.Active)}
		for _, p := range inputPartitions(img, l, streamsgroup.Union(m.Assigned.Standby, m.Assigned.Warmup)) {
			e.StandbyPartitions = append(e.StandbyPartitions, standbyPartitions(p))
		}
		list = append(list, e)
	}
	return list
}

func inputPartitions(img *image.Image, l *streamsgroup.Layout, tasks streamsgroup.Tasks) (list []activePartitions) {
	for _, id := range tasks.IDs() {
		sub := l.Subtopology(id.SubtopologyID)
		if sub == nil {
			continue
		}
		for _, topic := range sub.Inputs() {
			if n, _ := slices.BinarySearch(id.Partitions, partitionCount(img, topic)); n > 0 {
				list = append(list, activePartitions{Topic: topic, Partitions: id.Partitions[:n]})
			}
		}
	}
	return list
}

// endpointsEpoch returns a hash of the endpoints, or 0 if there are none. Members only compare the value for equality.
// Kafka uses a counter, but a counter restarts with each coordinator and could then match a member's outdated value.
func (sg *streamsGroup) endpointsEpoch(img *image.Image) int32 {
	if sg.viewAt(img); sg.endpointEpoch == nil {
		sg.endpointEpoch = new(int32)
		if list := sg.endpoints(img); len(list) > 0 {
			encoded := (&kmsg.StreamsGroupHeartbeatResponse{PartitionsByUserEndpoint: list}).AppendTo(nil)
			*sg.endpointEpoch = max(int32(xxhash.Sum64(encoded)>>33), 1)
		}
	}
	return *sg.endpointEpoch
}
