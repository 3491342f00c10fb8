package faults

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

type sharePartition struct {
	topic     [16]byte
	partition int32
}

// shareSessions tracks the partitions of the share sessions on one connection, by group and member ID.
type shareSessions map[[2]string][]sharePartition

// addSessionPartitions adds the session's other partitions to a ShareFetch, so that rules can match them. It also
// restores the partitions that an injected error has removed from the node's copy of the session.
func (all shareSessions) addSessionPartitions(req *kmsg.ShareFetchRequest) (changed bool) {
	if req.GroupID == nil || req.MemberID == nil {
		return false
	}
	key := [2]string{*req.GroupID, *req.MemberID}
	if req.ShareSessionEpoch <= 0 {
		delete(all, key)
	}
	var session []sharePartition
	seen := map[sharePartition]bool{}
	for _, t := range req.ForgottenTopicsData {
		for _, partition := range t.Partitions {
			seen[sharePartition{t.TopicID, partition}] = true
		}
	}
	for _, t := range req.Topics {
		for _, named := range t.Partitions {
			if p := (sharePartition{t.TopicID, named.Partition}); !seen[p] {
				seen[p], session = true, append(session, p)
			}
		}
	}
	for _, p := range all[key] {
		if seen[p] {
			continue
		}
		i := slices.IndexFunc(req.Topics, func(t kmsg.ShareFetchRequestTopic) bool { return t.TopicID == p.topic })
		if i < 0 {
			i, req.Topics = len(req.Topics), append(req.Topics, kmsg.ShareFetchRequestTopic{TopicID: p.topic})
		}
		t := &req.Topics[i]
		t.Partitions = append(t.Partitions, kmsg.ShareFetchRequestTopicPartition{Partition: p.partition})
		changed, session = true, append(session, p)
	}
	all[key] = session
	return changed
}

// sessionCodes are the errors that a broker returns for a whole share request.
var sessionCodes = []errcode.Code{errcode.ShareSessionNotFound, errcode.InvalidShareSessionEpoch,
	errcode.ShareSessionLimitReached, errcode.GroupAuthorizationFailed, errcode.UnsupportedVersion}

// divideShare is like divide, for ShareFetch and ShareAcknowledge. The node receives the request even if all of its
// partitions fail, because the session epoch must advance.
func divideShare(s *Spec, req kmsg.Request, names Names) (rejected kmsg.Response, rest kmsg.Request) {
	selected := filterRequest(req, names, s.selects)
	if selected == nil || slices.Contains(sessionCodes, s.Code) {
		return errorResponse(req, s.Code), nil
	}
	others := filterRequest(req, names,
		func(topic string, partition int32) bool { return !s.selects(topic, partition) })
	if fetch, ok := selected.(*kmsg.ShareFetchRequest); ok {
		return failShareFetch(fetch, others, s.Code)
	}
	ack, resp := selected.(*kmsg.ShareAcknowledgeRequest), kmsg.NewPtrShareAcknowledgeResponse()
	for _, t := range ack.Topics {
		topic := kmsg.ShareAcknowledgeResponseTopic{TopicID: t.TopicID}
		for _, p := range t.Partitions {
			out := kmsg.ShareAcknowledgeResponseTopicPartition{Partition: p.Partition, ErrorCode: int16(s.Code)}
			out.CurrentLeader.LeaderID, out.CurrentLeader.LeaderEpoch = -1, -1
			topic.Partitions = append(topic.Partitions, out)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	if others != nil {
		return resp, others
	}
	ack.Topics = nil
	return resp, ack
}

func failShareFetch(selected *kmsg.ShareFetchRequest, others kmsg.Request, code errcode.Code) (kmsg.Response,
	kmsg.Request) {
	resp, rest := kmsg.NewPtrShareFetchResponse(), *selected
	rest.Topics, rest.MaxWaitMillis, rest.ForgottenTopicsData = nil, 0, slices.Clone(rest.ForgottenTopicsData)
	if others != nil {
		rest.Topics = others.(*kmsg.ShareFetchRequest).Topics
	}
	for _, t := range selected.Topics {
		topic := kmsg.ShareFetchResponseTopic{TopicID: t.TopicID}
		forget := kmsg.ShareFetchRequestForgottenTopicsData{TopicID: t.TopicID}
		for _, p := range t.Partitions {
			out := kmsg.ShareFetchResponseTopicPartition{Partition: p.Partition, ErrorCode: int16(code),
				Records: []byte{}}
			out.CurrentLeader.LeaderID, out.CurrentLeader.LeaderEpoch = -1, -1
			if len(p.AcknowledgementBatches) > 0 {
				out.AcknowledgeErrorCode = int16(code)
			}
			topic.Partitions, forget.Partitions = append(topic.Partitions, out), append(forget.Partitions, p.Partition)
		}
		resp.Topics, rest.ForgottenTopicsData = append(resp.Topics, topic), append(rest.ForgottenTopicsData, forget)
	}
	return resp, &rest
}
