package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
)

// ValidatesSchemas is the feature in the registration of a broker that supports schema validation.
// It is never finalized, so Apache Kafka and earlier releases store it and otherwise ignore it.
const ValidatesSchemas = "odradek.schema.validation"

// checkValidationSupport rejects new schema validation settings while a registered broker would
// ignore them. Disabling validation is always possible.
func checkValidationSupport(img *image.Image, before, after []config.Entry) *Problem {
	i := slices.IndexFunc(after, func(e config.Entry) bool {
		if !config.ValidationKey(e.Key) || slices.Contains(before, e) {
			return false
		}
		k, _ := config.Find(config.TopicKeys, e.Key)
		return k.Read(e.Value) != "false"
	})
	if i < 0 {
		return nil
	}
	for b := range img.Brokers() {
		if !slices.ContainsFunc(b.Features, func(f image.FeatureRange) bool { return f.Name == ValidatesSchemas }) {
			return problem(errcode.InvalidConfig, "cannot set %s, because broker %d does not support schema "+
				"validation: upgrade that broker, or unregister it if it was removed", after[i].Key, b.ID)
		}
	}
	return nil
}

// Screen rejects parts of a client's request on the receiving broker, before the request is forwarded. These are the
// parts that Foreign rejects, and changes that would damage the schema registry's topic. The controller cannot check
// the latter, because it may have no registry configuration. Screen returns the remaining request and the rejected
// parts, like Foreign.
func (s *State) Screen(img *image.Image, body kmsg.Request) (rest kmsg.Request, denied *Refused) {
	if req, ok := body.(*kmsg.CreateACLsRequest); ok { // the active controller may not support ACLs for groups
		if results := s.rejectGroupACLs(img, req); results != nil {
			return nil, &Refused{acls: results}
		}
	}
	if _, exists := img.Topic(s.Config.Registry.Topic); exists && s.Config.Registry.Listener != "" {
		switch req := body.(type) {
		case *kmsg.DeleteTopicsRequest:
			return s.screenDeletions(img, req)
		case *kmsg.CreatePartitionsRequest:
			return s.screenNewPartitions(req)
		}
	}
	return s.Foreign(body)
}

func (s *State) schemasTopicProblem(rule string) *Problem {
	return problem(errcode.PolicyViolation, "the topic %s stores the schemas of the schema registry and %s; to "+
		"remove this protection, restart the brokers with an empty %s", s.Config.Registry.Topic, rule,
		config.RegistryListenerKey)
}

func (s *State) screenDeletions(img *image.Image, req *kmsg.DeleteTopicsRequest) (kmsg.Request, *Refused) {
	topic, _ := img.Topic(s.Config.Registry.Topic)
	isSchemas := func(t kmsg.DeleteTopicsRequestTopic) bool {
		return t.TopicID == topic.ID || t.Topic != nil && *t.Topic == topic.Name
	}
	at := slices.IndexFunc(namedTopics(req), isSchemas)
	if at < 0 {
		return req, nil
	}
	kept, name, p := *req, topic.Name, s.schemasTopicProblem("cannot be deleted")
	kept.Topics = slices.DeleteFunc(slices.Clone(req.Topics), isSchemas)
	kept.TopicNames = slices.DeleteFunc(slices.Clone(req.TopicNames), s.Config.Registry.Stores)
	answer := kmsg.DeleteTopicsResponseTopic{Topic: &name, TopicID: topic.ID, ErrorCode: int16(p.Code),
		ErrorMessage: &p.Message}
	return left(&kept, len(kept.Topics)+len(kept.TopicNames),
		&Refused{deletions: []placed[kmsg.DeleteTopicsResponseTopic]{{at, answer}}})
}

func (s *State) screenNewPartitions(req *kmsg.CreatePartitionsRequest) (kmsg.Request, *Refused) {
	isSchemas := func(t kmsg.CreatePartitionsRequestTopic) bool { return s.Config.Registry.Stores(t.Topic) }
	at := slices.IndexFunc(req.Topics, isSchemas)
	if at < 0 {
		return req, nil
	}
	kept, p := *req, s.schemasTopicProblem("must have one partition")
	kept.Topics = slices.DeleteFunc(slices.Clone(req.Topics), isSchemas)
	answer := kmsg.CreatePartitionsResponseTopic{Topic: req.Topics[at].Topic, ErrorCode: int16(p.Code),
		ErrorMessage: &p.Message}
	return left(&kept, len(kept.Topics),
		&Refused{partitions: []placed[kmsg.CreatePartitionsResponseTopic]{{at, answer}}})
}

// checkSchemasPolicy rejects any change of the schemas topic's cleanup.policy, unless the change sets it to compact or
// removes delete from it. replaces is true if the request also deletes the configs that it does not list.
func (s *State) checkSchemasPolicy(of resource, changes []change, replaces bool) *Problem {
	if of.kind != kmsg.ConfigResourceTypeTopic || !s.Config.Registry.Stores(of.name) {
		return nil
	}
	k, _ := config.Find(config.TopicKeys, "cleanup.policy")
	i := slices.IndexFunc(changes, func(c change) bool { return c.name == k.Name })
	if i < 0 && !replaces {
		return nil
	}
	if i >= 0 && changes[i].value != nil {
		op, value := changes[i].op, k.Read(*changes[i].value)
		if op == kmsg.IncrementalAlterConfigOpSet && value == "compact" ||
			op == kmsg.IncrementalAlterConfigOpSubtract && value == "delete" {
			return nil
		}
	}
	return s.schemasTopicProblem("must keep cleanup.policy=compact")
}
