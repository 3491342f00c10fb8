package faults

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
)

// Request is what a client has asked.
type Request struct {
	Key      api.Key
	Node     int32 // that was asked
	ClientID string
	Parts    []Part   // the topics and partitions that it names
	Groups   []string // that it names
	Body     kmsg.Request

	allTopics bool // it asks for the metadata of all
}

// Part is a partition, or with a Partition of -1 a whole topic.
type Part struct {
	Topic     string
	Partition int32
}

// Names returns the name of the topic that has an id; empty: there is none.
type Names func(id [16]byte) string

// kmsg gives the same thing the same name in all requests and answers, so one walk serves them all.

// field is a field of a struct, or of one that v points to; it is not valid if there is none.
func field(v reflect.Value, name string) reflect.Value {
	if v = reflect.Indirect(v); v.Kind() != reflect.Struct {
		return reflect.Value{}
	}
	return v.FieldByName(name)
}

// each returns the elements of a list; of anything else none.
func each(list reflect.Value) (out []reflect.Value) {
	for i := 0; list.Kind() == reflect.Slice && i < list.Len(); i++ {
		out = append(out, list.Index(i))
	}
	return out
}

// named reads an element that is a name, or has one in a field.
func named(v reflect.Value, name string) string {
	if f := field(v, name); f.IsValid() {
		v = f
	}
	if v = reflect.Indirect(v); v.Kind() == reflect.String {
		return v.String()
	}
	return ""
}

func (names Names) topic(t reflect.Value) string {
	name, id := named(t, "Topic"), field(t, "TopicID")
	if name == "" && id.IsValid() {
		return names(id.Interface().([16]byte))
	}
	return name
}

// number reads an element that is a partition's number, or has one.
func number(p reflect.Value) int32 {
	if f := field(p, "Partition"); f.IsValid() {
		p = f
	}
	if !p.CanInt() {
		return -1
	}
	return int32(p.Int())
}

// describe fills in what the body names.
func (r *Request) describe(names Names) {
	body := reflect.ValueOf(r.Body)
	topics := append(each(field(body, "Topics")), each(field(body, "TopicNames"))...)
	for _, g := range append(each(field(body, "Groups")), body) {
		if name := cmp.Or(named(g, "Group"), named(g, "GroupID")); name != "" {
			r.Groups = append(r.Groups, name)
		}
		if g != body {
			topics = append(topics, each(field(g, "Topics"))...)
		}
	}
	for _, t := range topics {
		name, partitions := names.topic(t), each(field(t, "Partitions"))
		for _, p := range partitions {
			r.Parts = append(r.Parts, Part{name, number(p)})
		}
		if len(partitions) == 0 {
			r.Parts = append(r.Parts, Part{name, -1})
		}
	}
	switch b := r.Body.(type) {
	case *kmsg.MetadataRequest:
		r.allTopics = b.Topics == nil || b.Version == 0 && len(b.Topics) == 0
	case *kmsg.ShareGroupDescribeRequest:
		r.Groups = b.GroupIDs
	case *kmsg.FindCoordinatorRequest:
		if b.CoordinatorType == 0 && b.Version < 4 {
			r.Groups = []string{b.CoordinatorKey}
		} else if b.CoordinatorType == 0 {
			r.Groups = b.CoordinatorKeys
		}
	}
}

// partsTold is how many partitions a line names.
const partsTold = 6

// String is the request in a line.
func (r *Request) String() string {
	text := fmt.Sprintf("node %d  %v  client=%q", r.Node, r.Key, r.ClientID)
	if len(r.Groups) > 0 {
		text += fmt.Sprintf(" group=%q", strings.Join(r.Groups[:min(len(r.Groups), partsTold)], ","))
	}
	for i, p := range r.Parts {
		if i == partsTold {
			return text + fmt.Sprintf(" and %d more", len(r.Parts)-i)
		}
		if text += " " + p.Topic; p.Partition >= 0 {
			text += fmt.Sprintf("-%d", p.Partition)
		}
	}
	return text
}
