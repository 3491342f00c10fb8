package faults

import (
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/request"
)

// perPartitionErrors lists the requests that a node never rejects as a whole. Their responses have an error code for
// each requested partition.
var perPartitionErrors = []api.Key{api.Produce, api.Fetch, api.ListOffsets, api.DeleteRecords, api.OffsetForLeaderEpoch,
	api.DescribeProducers}

// splittableRequests lists further requests in which one topic can fail while the others succeed.
var splittableRequests = []api.Key{api.OffsetCommit, api.TxnOffsetCommit, api.CreateTopics, api.CreatePartitions}

func canInjectError(key api.Key) bool {
	return key == api.Metadata || errorResponse(kmsg.RequestForKey(int16(key)), errcode.UnknownServerError) != nil
}

// errorResponse returns a response that fails all of req with code, or nil if the response has no error field.
func errorResponse(req kmsg.Request, code errcode.Code) kmsg.Response {
	if resp := request.ErrorResponse(req, code, nil); resp != nil {
		return resp
	}
	resp := req.ResponseKind()
	respValue := reflect.ValueOf(resp)
	if !slices.Contains(perPartitionErrors, api.Key(req.Key())) {
		if !set(respValue, "ErrorCode", int16(code)) {
			return nil
		}
		return resp
	}
	for _, reqTopic := range elements(field(reflect.ValueOf(req), "Topics")) {
		topic := appendDefault(field(respValue, "Topics"))
		for _, name := range []string{"Topic", "TopicID"} {
			if f := field(reqTopic, name); f.IsValid() {
				set(topic, name, f.Interface())
			}
		}
		for _, p := range elements(field(reqTopic, "Partitions")) {
			out := appendDefault(field(topic, "Partitions"))
			set(out, "Partition", partitionOf(p))
			set(out, "ErrorCode", int16(code))
			set(out, "BaseOffset", int64(-1))
			set(out, "HighWatermark", int64(-1))
			set(out, "LowWatermark", int64(-1))
			set(out, "RecordBatches", []byte{})
		}
	}
	return resp
}

// set sets the named field, and reports whether it exists.
func set(v reflect.Value, name string, to any) bool {
	f := field(v, name)
	if f.IsValid() {
		f.Set(reflect.ValueOf(to))
	}
	return f.IsValid()
}

// appendDefault appends an element with Kafka's default values to a list, and returns the element.
func appendDefault(list reflect.Value) reflect.Value {
	list.Set(reflect.Append(list, reflect.Zero(list.Type().Elem())))
	last := list.Index(list.Len() - 1)
	last.Addr().Interface().(interface{ Default() }).Default()
	return last
}

// filterRequest returns a copy of req with only the topics and partitions that keep accepts, or nil if none remain.
func filterRequest(req kmsg.Request, names Names, keep func(string, int32) bool) kmsg.Request {
	out := reflect.New(reflect.TypeOf(req).Elem())
	out.Elem().Set(reflect.ValueOf(req).Elem())
	topics := field(out, "Topics")
	all := elements(topics)
	topics.SetZero()
	for _, t := range all {
		name, partitions := names.topic(t), elements(field(t, "Partitions"))
		kept := slices.DeleteFunc(slices.Clone(partitions),
			func(p reflect.Value) bool { return !keep(name, partitionOf(p)) })
		if len(kept) == 0 && (len(partitions) > 0 || !keep(name, -1)) {
			continue
		}
		topics.Set(reflect.Append(topics, t))
		if list := field(topics.Index(topics.Len()-1), "Partitions"); list.IsValid() {
			list.Set(reflect.Append(reflect.Zero(list.Type()), kept...))
		}
	}
	if topics.Len() == 0 {
		return nil
	}
	return out.Interface().(kmsg.Request)
}

// divide splits a request for an Error rule. It returns the error response for the selected part, and the request to
// forward for the rest, which is nil if nothing remains.
func divide(s *Spec, req kmsg.Request, names Names) (rejected kmsg.Response, rest kmsg.Request) {
	key := api.Key(req.Key())
	if key == api.ShareFetch || key == api.ShareAcknowledge {
		return divideShare(s, req, names)
	}
	if s.Topic == "" && s.Partition == nil ||
		!slices.Contains(perPartitionErrors, key) && !slices.Contains(splittableRequests, key) {
		return errorResponse(req, s.Code), nil
	}
	selected := filterRequest(req, names, s.selects)
	if selected == nil { // the topic has just been deleted
		return req.ResponseKind(), req
	}
	rest = filterRequest(req, names, func(topic string, partition int32) bool { return !s.selects(topic, partition) })
	if fetch, ok := rest.(*kmsg.FetchRequest); ok {
		fetch.MaxWaitMillis = 0 // a fetch with an error returns immediately
	}
	return errorResponse(selected, s.Code), rest
}

// merge adds the topics of one response to another.
func merge(into, from kmsg.Response, names Names) {
	topics := field(reflect.ValueOf(into), "Topics")
	for _, t := range elements(field(reflect.ValueOf(from), "Topics")) {
		i := slices.IndexFunc(elements(topics), func(o reflect.Value) bool { return names.topic(o) == names.topic(t) })
		if more := field(t, "Partitions"); i >= 0 && more.IsValid() {
			list := field(topics.Index(i), "Partitions")
			list.Set(reflect.AppendSlice(list, more))
		} else {
			topics.Set(reflect.Append(topics, t))
		}
	}
}

// injectMetadataError sets a rule's error code in the node's real Metadata response, because the client still needs the
// broker list.
func injectMetadataError(s *Spec, resp *kmsg.MetadataResponse) {
	for i := range resp.Topics {
		t := &resp.Topics[i]
		if t.Topic == nil || s.Topic != "" && s.Topic != *t.Topic {
			continue
		}
		if s.Partition == nil {
			t.ErrorCode, t.Partitions = int16(s.Code), nil
		}
		for j := range t.Partitions {
			if p := &t.Partitions[j]; p.Partition == *s.Partition {
				p.ErrorCode, p.Leader = int16(s.Code), -1
			}
		}
	}
}
