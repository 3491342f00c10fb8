package request

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/security/access"
)

// topicSpecs are the requests that describe and manage topics.
var topicSpecs = []*Spec{
	&metadataSpec, &describeTopicPartitionsSpec, &createTopicsSpec, &deleteTopicsSpec, &createPartitionsSpec,
}

var metadataSpec = Spec{
	Key: api.Metadata,
	Shape: Shape{Array(Fixed(16).Since(10), Text().OrNull(10)).OrNull(1), Fixed(1).Since(4),
		Fixed(1).Since(8).Until(10), Fixed(1).Since(8)},
	Needs: []Need{
		{Unnamed, []Right{{describe, topic}}, Filter, errcode.None},
		{Always, []Right{{describe, topic}}, Each, topicDenied},
		{Creating, []Right{{create, cluster}, {create, topic}}, Each, topicDenied},
	},
	Authorize: authorizeMetadata,
}

func authorizeMetadata(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.MetadataRequest)
	topics, valid := api.MetadataTopics(req)
	if !valid {
		return nil, nil // the handler rejects it
	}
	n, creating := s.need(Always, topic), s.need(Creating, topic)
	all := req.Topics == nil || req.Version == 0 && len(req.Topics) == 0
	mayCreate := j.AutoCreate && (req.Version < 4 || req.AllowAutoTopicCreation)
	var denied []kmsg.MetadataRequestTopic
	if !all {
		req.Topics, denied = splitAllowed(topics, func(t *kmsg.MetadataRequestTopic) bool {
			if t.Topic == nil || t.TopicID != [16]byte{} {
				return j.permitsTopic(n, "", t.TopicID)
			}
			if _, exists := j.Image.Topic(*t.Topic); !exists && mayCreate && !j.permits(creating, *t.Topic) {
				return false
			}
			return j.permits(n, *t.Topic)
		})
		if len(req.Topics) == 0 && req.Version == 0 {
			req.Version = 1 // in version 0 an empty list means all topics
		}
	}
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.MetadataResponse)
		if all {
			resp.Topics, _ = splitAllowed(resp.Topics, func(t *kmsg.MetadataResponseTopic) bool {
				return j.permits(s.need(Unnamed, topic), *t.Topic)
			})
		}
		if resp.AuthorizedOperations != notRequested {
			resp.AuthorizedOperations = j.clusterOperations()
		}
		for i := range resp.Topics {
			if t := &resp.Topics[i]; t.AuthorizedOperations != notRequested && t.Topic != nil {
				t.AuthorizedOperations = j.authorizedOperations(topic, *t.Topic)
			}
		}
		// The response must not reveal the name for a requested ID, or the ID for a requested name.
		for _, t := range denied {
			out := kmsg.NewMetadataResponseTopic()
			out.ErrorCode, out.TopicID = int16(j.topicError(n, t.TopicID)), t.TopicID
			if t.TopicID == [16]byte{} {
				out.Topic = t.Topic
			}
			resp.Topics = append(resp.Topics, out)
		}
	}
}

var describeTopicPartitionsSpec = Spec{
	Key:   api.DescribeTopicPartitions,
	Shape: Shape{Array(Text()), Fixed(4), NullableStruct(Text(), Fixed(4))},
	Needs: []Need{
		{Unnamed, []Right{{describe, topic}}, Filter, errcode.None},
		{Always, []Right{{describe, topic}}, Each, topicDenied},
	},
	Authorize: authorizeDescribeTopicPartitions,
}

func authorizeDescribeTopicPartitions(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.DescribeTopicPartitionsRequest)
	if !api.ValidCursor(req) {
		return nil, nil // the handler rejects it
	}
	n, all := s.need(Always, topic), len(req.Topics) == 0
	if all {
		n = s.need(Unnamed, topic)
	}
	var denied []string
	names := j.remainingTopics(req)
	req.Topics = nil
	for _, name := range names {
		if j.permits(n, name) {
			req.Topics = append(req.Topics, kmsg.DescribeTopicPartitionsRequestTopic{Topic: name})
		} else if !all {
			denied = append(denied, name)
		}
	}
	none := len(req.Topics) == 0
	if none { // an empty list would mean all topics
		req.Topics = []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: ""}}
	}
	if none || !api.ValidCursor(req) { // the cursor's topic is denied or deleted, so the page starts with the next one
		req.Cursor = nil
	}
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.DescribeTopicPartitionsResponse)
		if none {
			resp.Topics = nil
		}
		for i := range resp.Topics {
			if t := &resp.Topics[i]; t.AuthorizedOperations != notRequested {
				t.AuthorizedOperations = j.authorizedOperations(topic, *t.Topic)
			}
		}
		for _, name := range denied {
			out := kmsg.NewDescribeTopicPartitionsResponseTopic()
			out.Topic, out.ErrorCode = &name, int16(n.Code)
			resp.Topics = append(resp.Topics, out)
		}
	}
}

// remainingTopics returns the sorted, distinct topics of a request, without those that earlier pages have reported.
func (j *Judge) remainingTopics(req *kmsg.DescribeTopicPartitionsRequest) (names []string) {
	for _, t := range req.Topics {
		names = append(names, t.Topic)
	}
	if len(names) == 0 {
		for t := range j.Image.Topics() {
			names = append(names, t.Name)
		}
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names),
		func(name string) bool { return req.Cursor != nil && name < req.Cursor.Topic })
}

var createTopicsSpec = Spec{
	Key: api.CreateTopics,
	Shape: Shape{Array(Text(), Fixed(4), Fixed(2), Array(Fixed(4), List(Fixed(4))), Array(Text(), Text().OrNull(0))),
		Fixed(4), Fixed(1).Since(1)},
	Needs: []Need{
		{Always, []Right{{create, cluster}, {create, topic}}, Each, topicDenied},
		{Configs, []Right{{describeConfigs, topic}}, Each, topicDenied},
		enablesTable,
	},
	Authorize: authorizeCreateTopics,
	Errors: errorPerItem(
		func(q *kmsg.CreateTopicsRequest, r *kmsg.CreateTopicsResponse) {
			for i := range q.Topics {
				t := kmsg.NewCreateTopicsResponseTopic()
				t.Topic = q.Topics[i].Topic
				r.Topics = append(r.Topics, t)
			}
		},
		func(r *kmsg.CreateTopicsResponse, visit Visit) {
			for i := range r.Topics {
				visit(&r.Topics[i].ErrorCode, &r.Topics[i].ErrorMessage)
			}
		}, nil),
	Audit: &Audit{
		Resources: auditResources(func(a *Act, q *kmsg.CreateTopicsRequest) {
			for _, t := range q.Topics {
				a.addResource(t.Topic)
			}
		}),
	},
}

func authorizeCreateTopics(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.CreateTopicsRequest)
	n, configs := s.need(Always, topic), s.need(Configs, topic)
	occurrences := map[string]int{}
	for i := range req.Topics {
		occurrences[req.Topics[i].Topic]++
	}
	tables := tableDenials{}
	change := func(e *kmsg.CreateTopicsRequestTopicConfig) (string, *string) { return e.Name, e.Value }
	kept, denied := splitAllowed(req.Topics, func(t *kmsg.CreateTopicsRequestTopic) bool {
		isInvalid := occurrences[t.Topic] > 1 || t.Topic == metadataLog
		return isInvalid || j.permits(n, t.Topic) && permitsTable(j, tables, t.Topic, t.Configs, change)
	})
	req.Topics = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.CreateTopicsResponse)
		for i := range resp.Topics {
			if t := &resp.Topics[i]; t.ErrorCode == 0 && !j.permits(configs, t.Topic) {
				t.ConfigErrorCode, t.Configs, t.NumPartitions, t.ReplicationFactor = int16(configs.Code),
					[]kmsg.CreateTopicsResponseTopicConfig{}, -1, -1
			}
		}
		for _, t := range denied {
			message := tables.explain(kmsg.ConfigResourceTypeTopic, t.Topic, new("Authorization failed."))
			out := kmsg.NewCreateTopicsResponseTopic()
			out.Topic, out.ErrorCode, out.ErrorMessage, out.Configs = t.Topic, int16(n.Code), message,
				[]kmsg.CreateTopicsResponseTopicConfig{}
			resp.Topics = append(resp.Topics, out)
		}
	}
}

// metadataLog is a topic name that clients cannot create. That error is reported instead of a missing permission.
const metadataLog = "__cluster_metadata"

var deleteTopicsSpec = Spec{
	Key:       api.DeleteTopics,
	Shape:     Shape{List(Text()).Until(5), Array(Text().OrNull(6), Fixed(16)).Since(6), Fixed(4)},
	Needs:     []Need{{Always, []Right{{remove, cluster}, {remove, topic}}, Each, topicDenied}},
	Authorize: authorizeDeleteTopics,
	Errors: errorPerItem(
		func(q *kmsg.DeleteTopicsRequest, r *kmsg.DeleteTopicsResponse) {
			for _, name := range q.TopicNames {
				r.Topics = append(r.Topics, kmsg.DeleteTopicsResponseTopic{Topic: &name})
			}
			for _, t := range q.Topics {
				r.Topics = append(r.Topics, kmsg.DeleteTopicsResponseTopic{Topic: t.Topic, TopicID: t.TopicID})
			}
		},
		func(r *kmsg.DeleteTopicsResponse, visit Visit) {
			for i := range r.Topics {
				visit(&r.Topics[i].ErrorCode, &r.Topics[i].ErrorMessage)
			}
		}, nil),
	Audit: &Audit{
		Resources: auditResources(func(a *Act, q *kmsg.DeleteTopicsRequest) {
			for _, name := range q.TopicNames {
				a.addResource(name)
			}
			for _, t := range q.Topics {
				a.addResource(*cmp.Or(t.Topic, kmsg.StringPtr("a topic specified by ID")))
			}
		}),
	},
}

// authorizeDeleteTopics responds itself for a topic that this broker does not know, unless the client may delete it.
// The controller may already have the topic, and would delete it without authorization.
func authorizeDeleteTopics(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.DeleteTopicsRequest)
	n := s.need(Always, topic)
	names, ids := map[string]int{}, map[[16]byte]int{}
	for _, name := range req.TopicNames {
		names[name]++
	}
	for _, t := range req.Topics {
		switch hasID := t.TopicID != ([16]byte{}); {
		case t.Topic == nil && hasID:
			ids[t.TopicID]++
		case t.Topic != nil && !hasID:
			names[*t.Topic]++
		}
	}
	var rejected []kmsg.DeleteTopicsResponseTopic
	isAllowed := func(t *kmsg.DeleteTopicsRequestTopic) bool {
		// The handler reports an invalid or repeated entry, which deletes nothing.
		if (t.Topic == nil) == (t.TopicID == [16]byte{}) || ids[t.TopicID] > 1 ||
			t.Topic != nil && names[*t.Topic] > 1 {
			return true
		}
		out := kmsg.DeleteTopicsResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		if out.ErrorCode = int16(j.deletionError(n, &out)); out.ErrorCode == int16(n.Code) {
			out.ErrorMessage = kmsg.StringPtr(denialMessage(n.Code))
		}
		if out.ErrorCode != 0 {
			rejected = append(rejected, out)
		}
		return out.ErrorCode == 0
	}
	req.TopicNames, _ = splitAllowed(req.TopicNames,
		func(name *string) bool { return isAllowed(&kmsg.DeleteTopicsRequestTopic{Topic: name}) })
	req.Topics, _ = splitAllowed(req.Topics, isAllowed)
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.DeleteTopicsResponse)
		resp.Topics = append(resp.Topics, rejected...)
	}
}

// deletionError returns the error for a topic that the client may not delete, or None. It adds the name for an ID if
// the client may describe the topic.
func (j *Judge) deletionError(n *Need, t *kmsg.DeleteTopicsResponseTopic) errcode.Code {
	if j.Rules.Allows(j.Subject, remove, cluster, access.ClusterName) {
		return errcode.None
	}
	name, known := j.topicName(orEmpty(t.Topic), t.TopicID)
	if !known {
		return errcode.UnknownTopicID
	}
	_, exists := j.Image.Topic(name)
	visible := j.Rules.Allows(j.Subject, describe, topic, name)
	switch {
	case !visible && t.Topic != nil:
		if j.permits(n, name) { // otherwise permits has recorded the denial
			j.deny(Right{describe, topic}, name)
		}
	case !exists && !j.Rules.Allows(j.Subject, remove, topic, name):
		return errcode.UnknownTopicOrPartition
	case j.permits(n, name):
		return errcode.None
	case visible:
		t.Topic = &name
	}
	return n.Code
}

var createPartitionsSpec = Spec{
	Key:       api.CreatePartitions,
	Shape:     Shape{Array(Text(), Fixed(4), Array(List(Fixed(4))).OrNull(0)), Fixed(4), Fixed(1)},
	Needs:     []Need{{Always, []Right{{alter, topic}}, Each, topicDenied}},
	Authorize: authorizeCreatePartitions,
	Errors: errorPerItem(
		func(q *kmsg.CreatePartitionsRequest, r *kmsg.CreatePartitionsResponse) {
			for i := range q.Topics {
				r.Topics = append(r.Topics, kmsg.CreatePartitionsResponseTopic{Topic: q.Topics[i].Topic})
			}
		},
		func(r *kmsg.CreatePartitionsResponse, visit Visit) {
			for i := range r.Topics {
				visit(&r.Topics[i].ErrorCode, &r.Topics[i].ErrorMessage)
			}
		}, nil),
	Audit: &Audit{
		Resources: auditResources(func(a *Act, q *kmsg.CreatePartitionsRequest) {
			for _, t := range q.Topics {
				a.addResource(t.Topic)
			}
		}),
	},
}

func authorizeCreatePartitions(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.CreatePartitionsRequest)
	n := s.need(Always, topic)
	occurrences := map[string]int{} // a duplicate is reported before a missing permission
	for i := range req.Topics {
		occurrences[req.Topics[i].Topic]++
	}
	kept, denied := splitAllowed(req.Topics, func(t *kmsg.CreatePartitionsRequestTopic) bool {
		return occurrences[t.Topic] > 1 || j.permits(n, t.Topic)
	})
	req.Topics = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.CreatePartitionsResponse)
		for _, t := range denied {
			resp.Topics = append(resp.Topics, kmsg.CreatePartitionsResponseTopic{Topic: t.Topic,
				ErrorCode: int16(n.Code)})
		}
	}
}
