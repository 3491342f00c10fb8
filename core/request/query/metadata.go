package query

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// Missing returns the topics that a Metadata request allows to be made and that could be: named, well-formed, not there. Before version 4 every request
// allows it. Internal topics are not among them: made as any other, they would lose by retention what coordinators keep there.
func Missing(img *image.Image, req *kmsg.MetadataRequest) []string {
	if req.Version >= 4 && !req.AllowAutoTopicCreation {
		return nil
	}
	var names []string
	topics, _ := api.MetadataTopics(req) // an invalid request has none
	for _, t := range topics {
		name := t.Topic
		if name == nil || t.TopicID != [16]byte{} || config.CheckTopicName(*name) != nil ||
			config.InternalTopic(*name) {
			continue
		}
		if _, ok := img.Topic(*name); !ok {
			names = append(names, *name)
		}
	}
	return names
}

// Metadata answers Metadata from the image.
func Metadata(v *View, req *kmsg.MetadataRequest, at api.Reached) *kmsg.MetadataResponse {
	response := req.ResponseKind().(*kmsg.MetadataResponse)
	topics, valid := api.MetadataTopics(req)
	if !valid {
		for i := range req.Topics {
			out := kmsg.NewMetadataResponseTopic()
			out.Topic, out.TopicID, out.ErrorCode = req.Topics[i].Topic, req.Topics[i].TopicID, int16(errcode.InvalidRequest)
			response.Topics = append(response.Topics, out)
		}
		return response
	}
	response.ClusterID = &v.ClusterID
	response.ControllerID = int32(v.controller(at))
	if req.IncludeClusterAuthorizedOperations {
		response.AuthorizedOperations = clusterOperations
	}
	for b := range v.Image.Brokers() {
		if host, port, ok := v.endpoint(b, at); ok && !b.Fenced {
			out := kmsg.NewMetadataResponseBroker()
			out.NodeID, out.Host, out.Port, out.Rack = int32(b.ID), host, port, b.Rack
			response.Brokers = append(response.Brokers, out)
		}
	}
	if req.Topics == nil || (req.Version == 0 && len(req.Topics) == 0) {
		for t := range v.Image.Topics() {
			response.Topics = append(response.Topics, v.describeTopic(t, req.Version, at))
		}
	}
	for i := range topics {
		response.Topics = append(response.Topics, v.requestedTopic(&topics[i], req.Version, at))
	}
	for i := range response.Topics {
		if t := &response.Topics[i]; req.IncludeTopicAuthorizedOperations && t.ErrorCode != int16(errcode.UnknownTopicID) {
			t.AuthorizedOperations = topicOperations
		}
	}
	return response
}

// deferredMetadata reports the topics that a request would create as being created, so that the client retries.
func deferredMetadata(v *View, req *kmsg.MetadataRequest, at api.Reached) *kmsg.MetadataResponse {
	response := Metadata(v, req, at)
	for i := range response.Topics {
		if t := &response.Topics[i]; t.ErrorCode == int16(errcode.UnknownTopicOrPartition) && !t.IsInternal {
			t.ErrorCode = int16(errcode.LeaderNotAvailable)
		}
	}
	return response
}

// controller is the broker that clients send administrators' requests to. Any will do, for each sends them on: this one, if it takes part, else the first that does.
func (v *View) controller(at api.Reached) record.NodeID {
	first := record.NoNode
	for b := range v.Image.Brokers() {
		if _, _, ok := v.endpoint(b, at); ok && !b.Fenced && (first == record.NoNode || b.ID == v.Self) {
			first = b.ID
		}
	}
	return first
}

// missingTopicError returns the error for a name that no topic has. The name of the metadata log is valid, although no
// client can create a topic with it.
func missingTopicError(name string) errcode.Code {
	if name != stream.MetadataName && config.CheckTopicName(name) != nil {
		return errcode.InvalidTopicException
	}
	return errcode.UnknownTopicOrPartition
}

func (v *View) requestedTopic(asked *kmsg.MetadataRequestTopic, version int16,
	at api.Reached) kmsg.MetadataResponseTopic {
	if asked.Topic == nil || asked.TopicID != [16]byte{} {
		if t, ok := v.Image.TopicByID(asked.TopicID); ok {
			return v.describeTopic(t, version, at)
		}
		out := kmsg.NewMetadataResponseTopic()
		out.TopicID, out.ErrorCode = asked.TopicID, int16(errcode.UnknownTopicID)
		return out
	}
	if t, ok := v.Image.Topic(*asked.Topic); ok {
		return v.describeTopic(t, version, at)
	}
	out := kmsg.NewMetadataResponseTopic()
	out.Topic, out.ErrorCode = asked.Topic, int16(missingTopicError(*asked.Topic))
	out.IsInternal = config.InternalTopic(*asked.Topic)
	return out
}

func (v *View) describeTopic(t *image.Topic, version int16, at api.Reached) kmsg.MetadataResponseTopic {
	out := kmsg.NewMetadataResponseTopic()
	name := t.Name
	out.Topic, out.TopicID = &name, t.ID
	out.IsInternal = config.InternalTopic(name)
	out.Partitions = make([]kmsg.MetadataResponseTopicPartition, 0, len(t.Partitions))
	for i := range t.Partitions {
		p := t.Partitions[i]
		q := kmsg.NewMetadataResponseTopicPartition()
		q.Partition, q.Leader, q.LeaderEpoch = int32(i), int32(p.Leader), int32(p.LeaderEpoch)
		if !v.reaches(p.Leader, at) {
			q.Leader, q.ErrorCode = int32(record.NoNode), int16(errcode.LeaderNotAvailable)
			if p.Leader != record.NoNode && version >= 6 { // older clients do not know that code
				q.ErrorCode = int16(errcode.ListenerNotFound)
			}
		}
		q.Replicas, q.ISR = nodeNumbers(p.Replicas), nodeNumbers(p.Isr)
		q.OfflineReplicas = v.offline(p, at)
		if version == 0 {
			v.leaveOutAbsent(&q, at)
		}
		out.Partitions = append(out.Partitions, q)
	}
	return out
}

// leaveOutAbsent keeps the replicas whose brokers the answer names: clients of version 0 look each one up.
func (v *View) leaveOutAbsent(q *kmsg.MetadataResponseTopicPartition, at api.Reached) {
	absent := func(id int32) bool {
		b, ok := v.Image.Broker(record.NodeID(id))
		return !ok || b.Fenced || !v.listens(b, at)
	}
	if q.ErrorCode == 0 && slices.ContainsFunc(q.Replicas, absent) {
		q.ErrorCode = int16(errcode.ReplicaNotAvailable)
	}
	q.Replicas, q.ISR = slices.DeleteFunc(q.Replicas, absent), slices.DeleteFunc(q.ISR, absent)
}

// offline returns the replicas whose broker is not there, or lacks their directory or the client's
// listener.
func (v *View) offline(p *image.Partition, at api.Reached) []int32 {
	var out []int32
	for _, id := range p.Replicas {
		if b, ok := v.Image.Broker(id); !ok || b.Fenced || !image.DirOnline(p.DirectoryOf(id), b.LogDirs) ||
			!v.listens(b, at) {
			out = append(out, int32(id))
		}
	}
	return out
}

func nodeNumbers(ids []record.NodeID) []int32 {
	out := make([]int32, len(ids))
	for i, id := range ids {
		out[i] = int32(id)
	}
	return out
}

// Node says where to reach a broker that may be asked: one that is registered and not fenced.
func (v *View) Node(id record.NodeID, at api.Reached) (api.Node, bool) {
	b, ok := v.Image.Broker(id)
	if !ok || b.Fenced {
		return api.Node{}, false
	}
	n := api.Node{ID: id, Rack: b.Rack}
	n.Host, n.Port, ok = v.endpoint(b, at)
	return n, ok
}

// reaches reports whether a client that came by a listener can connect to a broker.
func (v *View) reaches(id record.NodeID, at api.Reached) bool {
	if id == record.NoNode {
		return false
	}
	b, ok := v.Image.Broker(id)
	return !ok || v.listens(b, at)
}

// listens reports whether a broker has the listener that a client came by. This one has: the client
// is here.
func (v *View) listens(b *image.Broker, at api.Reached) bool {
	return b.ID == v.Self || at.Listener == "" || slices.ContainsFunc(b.Endpoints,
		func(e image.Endpoint) bool { return e.Name == at.Listener })
}

// endpoint is what clients are told to connect to for a broker: its endpoint of the listener that
// they reached us at; for ourselves, where advertised.listeners does not name it, the address that
// just worked. A broker without that listener has none for them: another one may be for others,
// whom it lets do more.
func (v *View) endpoint(b *image.Broker, at api.Reached) (host string, port int32, ok bool) {
	i := slices.IndexFunc(b.Endpoints, func(e image.Endpoint) bool { return e.Name == at.Listener })
	if b.ID == v.Self && (len(v.Config.Advertised) == 0 || i < 0) {
		if host, port, ok := split(at.Address); ok {
			return cmp.Or(v.certifiedName(at.Listener), host), port, true
		}
	}
	if i < 0 && len(b.Endpoints) > 0 && (b.ID == v.Self || at.Listener == "") {
		i = 0
	}
	if i < 0 {
		return "", -1, false
	}
	return b.Endpoints[i].Host, int32(b.Endpoints[i].Port), true
}

// certifiedName is the name that a listener with TLS was told to listen at: clients hold what they
// are told against the certificate, which seldom has addresses. It is empty for other listeners.
func (v *View) certifiedName(listener string) string {
	host := v.Config.TLSHost(listener)
	if _, err := netip.ParseAddr(host); err == nil {
		return ""
	}
	return host
}

// split takes host:port apart.
func split(address string) (host string, port int32, ok bool) {
	colon := strings.LastIndexByte(address, ':')
	if colon <= 0 {
		return "", 0, false
	}
	number, err := strconv.ParseUint(address[colon+1:], 10, 16)
	return strings.Trim(address[:colon], "[]"), int32(number), err == nil
}
