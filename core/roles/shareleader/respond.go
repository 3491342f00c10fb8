package shareleader

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/stream"
)

// respond sends the results of a request's acknowledgements and of its fetch.
func (h *Host) respond(r *request, results []fetched) {
	reply := contract.Reply{Conn: r.Conn, Correlation: r.Correlation, Key: r.Key}
	if r.Key == api.ShareFetch {
		reply.Body, reply.Records = h.fetchResponse(r, results)
	} else {
		reply.Body = h.acknowledgeResponse(r)
	}
	h.stats.count(r.acks, results)
	h.finish(r)
	h.Reply(reply)
}

// fetchResponse merges fetch results and acknowledgement results by partition.
func (h *Host) fetchResponse(r *request, results []fetched) (*kmsg.ShareFetchResponse, [][]stream.Extent) {
	slices.SortFunc(results, func(a, b fetched) int { return a.part.ID.Compare(b.part.ID) })
	resp := &kmsg.ShareFetchResponse{AcquisitionLockTimeoutMillis: r.group.config.LockMs}
	records := make([][]stream.Extent, 0, len(results)+len(r.acks))
	var nodes []api.Node
	for acks := r.acks; len(results)+len(acks) > 0; {
		var id stream.ID
		if len(acks) == 0 || len(results) > 0 && results[0].part.ID.Compare(acks[0].id) < 0 {
			id = results[0].part.ID
		} else {
			id = acks[0].id
		}
		p := kmsg.ShareFetchResponseTopicPartition{Partition: id.Partition, Records: []byte{}}
		var extents []stream.Extent
		if len(results) > 0 && results[0].part.ID == id {
			f := &results[0]
			f.part.Listed, f.part.Failed = f.code == errcode.None, f.code != errcode.None
			p.ErrorCode, extents, results = int16(f.code), f.extents, results[1:]
			p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch = h.leaderHint(r, id, f.code, &nodes)
			for _, d := range f.deliveries {
				p.AcquiredRecords = append(p.AcquiredRecords, kmsg.ShareFetchResponseTopicPartitionAcquiredRecord{
					FirstOffset: int64(d.First), LastOffset: int64(d.Next - 1), DeliveryCount: d.Count})
			}
		}
		if len(acks) > 0 && acks[0].id == id {
			p.AcknowledgeErrorCode, p.AcknowledgeErrorMessage = acks[0].result()
			acks = acks[1:]
		}
		if n := len(resp.Topics); n == 0 || resp.Topics[n-1].TopicID != id.Topic {
			resp.Topics = append(resp.Topics, kmsg.ShareFetchResponseTopic{TopicID: id.Topic,
				Partitions: make([]kmsg.ShareFetchResponseTopicPartition, 0, min(2, cap(records)))})
		}
		t := &resp.Topics[len(resp.Topics)-1]
		t.Partitions, records = append(t.Partitions, p), append(records, extents)
	}
	for _, n := range nodes {
		resp.NodeEndpoints = append(resp.NodeEndpoints,
			kmsg.ShareFetchResponseNodeEndpoint{NodeID: int32(n.ID), Host: n.Host, Port: n.Port, Rack: n.Rack})
	}
	return resp, records
}

func (h *Host) acknowledgeResponse(r *request) *kmsg.ShareAcknowledgeResponse {
	resp := &kmsg.ShareAcknowledgeResponse{AcquisitionLockTimeoutMillis: r.group.config.LockMs}
	var nodes []api.Node
	for i := range r.acks {
		a := &r.acks[i]
		p := kmsg.ShareAcknowledgeResponseTopicPartition{Partition: a.id.Partition}
		p.ErrorCode, p.ErrorMessage = a.result()
		p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch = h.leaderHint(r, a.id, a.err.Code, &nodes)
		if n := len(resp.Topics); n == 0 || resp.Topics[n-1].TopicID != a.id.Topic {
			resp.Topics = append(resp.Topics, kmsg.ShareAcknowledgeResponseTopic{TopicID: a.id.Topic})
		}
		t := &resp.Topics[len(resp.Topics)-1]
		t.Partitions = append(t.Partitions, p)
	}
	for _, n := range nodes {
		resp.NodeEndpoints = append(resp.NodeEndpoints,
			kmsg.ShareAcknowledgeResponseNodeEndpoint{NodeID: int32(n.ID), Host: n.Host, Port: n.Port, Rack: n.Rack})
	}
	return resp
}

func (p *partitionAcks) result() (code int16, message *string) {
	if p.err.Message != "" {
		message = kmsg.StringPtr(p.err.Message)
	}
	return int16(p.err.Code), message
}

// leaderHint returns the CurrentLeader field for an error code, and adds that broker to nodes.
func (h *Host) leaderHint(r *request, id stream.ID, code errcode.Code, nodes *[]api.Node) (leader, epoch int32) {
	if code != errcode.NotLeaderOrFollower {
		return 0, 0
	}
	t, ok := h.Committed.TopicByID(id.Topic)
	if !ok || h.Withdrawn || int(id.Partition) >= len(t.Partitions) {
		return -1, -1
	}
	p := t.Partitions[id.Partition]
	if !slices.ContainsFunc(*nodes, func(n api.Node) bool { return n.ID == p.Leader }) {
		if node, ok := h.QueryView().Node(p.Leader, r.Reached()); ok {
			*nodes = append(*nodes, node)
		}
	}
	return int32(p.Leader), int32(p.LeaderEpoch)
}
