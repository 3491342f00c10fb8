package faults

import (
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/request"
)

// mirrored are requests that a node never refuses as a whole. Their answers have a code for each
// partition that was asked for.
var mirrored = []api.Key{api.Produce, api.Fetch, api.ListOffsets, api.DeleteRecords, api.OffsetForLeaderEpoch,
	api.DescribeProducers}

// divisible are further requests of which one topic can fail while the others are done.
var divisible = []api.Key{api.OffsetCommit, api.TxnOffsetCommit, api.CreateTopics, api.CreatePartitions}

func refusable(key api.Key) bool {
	return key == api.Metadata || refusal(kmsg.RequestForKey(int16(key)), errcode.UnknownServerError) != nil
}

// refusal answers all of a request with a code; nil: there is no such answer.
func refusal(req kmsg.Request, code errcode.Code) kmsg.Response {
	if resp := request.ErrorResponse(req, code, nil); resp != nil {
		return resp
	}
	resp := req.ResponseKind()
	answer := reflect.ValueOf(resp)
	if !slices.Contains(mirrored, api.Key(req.Key())) {
		if !set(answer, "ErrorCode", int16(code)) {
			return nil
		}
		return resp
	}
	for _, asked := range each(field(reflect.ValueOf(req), "Topics")) {
		topic := grow(field(answer, "Topics"))
		for _, name := range []string{"Topic", "TopicID"} {
			if f := field(asked, name); f.IsValid() {
				set(topic, name, f.Interface())
			}
		}
		for _, p := range each(field(asked, "Partitions")) {
			out := grow(field(topic, "Partitions"))
			set(out, "Partition", number(p))
			set(out, "ErrorCode", int16(code))
			set(out, "BaseOffset", int64(-1))
			set(out, "HighWatermark", int64(-1))
			set(out, "LowWatermark", int64(-1))
			set(out, "RecordBatches", []byte{})
		}
	}
	return resp
}

// set sets a field, if there is one of that name.
func set(v reflect.Value, name string, to any) bool {
	f := field(v, name)
	if f.IsValid() {
		f.Set(reflect.ValueOf(to))
	}
	return f.IsValid()
}

// grow adds an element with Kafka's defaults to a list, and returns it.
func grow(list reflect.Value) reflect.Value {
	list.Set(reflect.Append(list, reflect.Zero(list.Type().Elem())))
	last := list.Index(list.Len() - 1)
	last.Addr().Interface().(interface{ Default() }).Default()
	return last
}

// only returns a request with those topics and partitions of req that keep wants; nil: none is
// left.
func only(req kmsg.Request, names Names, keep func(string, int32) bool) kmsg.Request {
	out := reflect.New(reflect.TypeOf(req).Elem())
	out.Elem().Set(reflect.ValueOf(req).Elem())
	topics := field(out, "Topics")
	all := each(topics)
	topics.SetZero()
	for _, t := range all {
		name, partitions := names.topic(t), each(field(t, "Partitions"))
		kept := slices.DeleteFunc(slices.Clone(partitions),
			func(p reflect.Value) bool { return !keep(name, number(p)) })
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

// divide returns the refusal of what a rule selects, and what the node is still asked; nil:
// nothing.
func divide(s *Spec, req kmsg.Request, names Names) (refused kmsg.Response, rest kmsg.Request) {
	key := api.Key(req.Key())
	if key == api.ShareFetch || key == api.ShareAcknowledge {
		return divideShare(s, req, names)
	}
	if s.Topic == "" && s.Partition == nil || !slices.Contains(mirrored, key) && !slices.Contains(divisible, key) {
		return refusal(req, s.Code), nil
	}
	struck := only(req, names, s.selects)
	if struck == nil { // its topic was deleted a moment ago
		return req.ResponseKind(), req
	}
	rest = only(req, names, func(topic string, partition int32) bool { return !s.selects(topic, partition) })
	if fetch, ok := rest.(*kmsg.FetchRequest); ok {
		fetch.MaxWaitMillis = 0 // a fetch with an error is answered at once
	}
	return refusal(struck, s.Code), rest
}

// merge adds the topics of one answer to another.
func merge(into, from kmsg.Response, names Names) {
	topics := field(reflect.ValueOf(into), "Topics")
	for _, t := range each(field(reflect.ValueOf(from), "Topics")) {
		i := slices.IndexFunc(each(topics), func(o reflect.Value) bool { return names.topic(o) == names.topic(t) })
		if more := field(t, "Partitions"); i >= 0 && more.IsValid() {
			list := field(topics.Index(i), "Partitions")
			list.Set(reflect.AppendSlice(list, more))
		} else {
			topics.Set(reflect.Append(topics, t))
		}
	}
}

// spoil puts a rule's code into the node's own metadata: a client needs the brokers that it names.
func spoil(s *Spec, resp *kmsg.MetadataResponse) {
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
