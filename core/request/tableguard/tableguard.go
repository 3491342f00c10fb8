// Package tableguard keeps a deletion of topics from dropping records that their Iceberg tables lack (design record
// 109). Start with Filter.
package tableguard

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/request"
)

// Complete tries to complete the tables of topics. It returns a message for each topic whose table may lack records.
type Complete func(topics []string) (rejections map[string]string)

// Filter removes the topics whose tables remain incomplete from a request. Its result adds their rejections to the
// response, and is nil if there are none.
func Filter(req *kmsg.DeleteTopicsRequest, img *image.Image, complete Complete) request.After {
	nameOf := func(asked kmsg.DeleteTopicsRequestTopic) string {
		if t, ok := img.TopicByID(asked.TopicID); ok {
			return t.Name
		} else if asked.Topic != nil {
			return *asked.Topic
		}
		return ""
	}
	names := slices.Clone(req.TopicNames)
	for _, asked := range req.Topics {
		names = append(names, nameOf(asked))
	}
	slices.Sort(names)
	names = slices.Compact(names)
	rejections := complete(names)
	if len(rejections) == 0 {
		return nil
	}
	isRejected := func(name string) bool { return rejections[name] != "" }
	req.TopicNames = slices.DeleteFunc(req.TopicNames, isRejected)
	req.Topics = slices.DeleteFunc(req.Topics,
		func(t kmsg.DeleteTopicsRequestTopic) bool { return isRejected(nameOf(t)) })
	return func(r kmsg.Response) {
		resp := r.(*kmsg.DeleteTopicsResponse)
		for _, name := range names {
			result := kmsg.DeleteTopicsResponseTopic{Topic: &name, ErrorCode: int16(errcode.PolicyViolation),
				ErrorMessage: new(rejections[name])}
			if t, ok := img.Topic(name); ok {
				result.TopicID = t.ID
			}
			if isRejected(name) {
				resp.Topics = append(resp.Topics, result)
			}
		}
	}
}

// Kept returns those of the topics that a response has certainly not deleted.
func Kept(resp *kmsg.DeleteTopicsResponse, topics []string) (kept []string) {
	for _, t := range resp.Topics {
		code := errcode.Code(t.ErrorCode)
		mayBeDeleted := code == errcode.None || code == errcode.RequestTimedOut || code == errcode.NotController
		if !mayBeDeleted && t.Topic != nil && slices.Contains(topics, *t.Topic) {
			kept = append(kept, *t.Topic)
		}
	}
	return kept
}

// WithoutWriter is the Complete of a node that does not run the Iceberg service. It rejects all topics with a table.
func WithoutWriter(img *image.Image, self record.NodeID) Complete {
	return func(topics []string) map[string]string {
		rejections := map[string]string{}
		for _, topic := range topics {
			if HasTable(img, topic) {
				rejections[topic] = fmt.Sprintf("the topic was not deleted, because node %d is starting or has no %s, "+
					"so it cannot complete the Iceberg table: try another broker, or first run odradek topic alter "+
					"%s -c %s=off to drop the records that the table lacks", self, config.IcebergURLKey, topic,
					config.IcebergModeKey)
			}
		}
		return rejections
	}
}

// HasTable reports whether a topic is copied into a table.
func HasTable(img *image.Image, topic string) bool {
	_, hasMode := img.ConfigValue(image.ResourceTopic, topic, config.IcebergModeKey)
	return hasMode && config.IcebergTableOf(topic, config.Entries(img, image.ResourceTopic, topic)).Name != ""
}
