package mirroring

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// configsPerRequest is the maximum number of topics in one DescribeConfigs request.
const configsPerRequest = 200

// isUnsupported reports whether a cluster lacks or has disabled a request. Hosted services use several codes for that.
func isUnsupported(err error) bool {
	return slices.Contains([]errcode.Code{errcode.UnsupportedVersion, errcode.InvalidRequest, errcode.PolicyViolation,
		errcode.SecurityDisabled}, codeOf(err))
}

// topicErrors holds an error for each topic that has one.
type topicErrors map[string]error

// first returns the error of the first topic by name, or nil.
func (e topicErrors) first() error {
	if len(e) == 0 {
		return nil
	}
	return e[sortedKeys(e)[0]]
}

// describeConfigs returns the configs or an error for each topic. A cluster without DescribeConfigs yields no configs
// and no error.
func (s *Session) describeConfigs(side Side, to proto.Target, topics []string) (map[string]configSet, topicErrors) {
	var calls []call
	for names := range slices.Chunk(topics, configsPerRequest) {
		req := kmsg.NewPtrDescribeConfigsRequest()
		for _, name := range names {
			req.Resources = append(req.Resources, kmsg.DescribeConfigsRequestResource{
				ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name})
		}
		calls = append(calls, call{side: side, to: to, req: req})
	}
	all, errs := map[string]configSet{}, topicErrors{}
	fail := func(topic string, err error) {
		if err != nil && !isUnsupported(err) {
			errs[topic] = err
		}
	}
	for i, r := range s.sendAll(calls) {
		for _, t := range calls[i].req.(*kmsg.DescribeConfigsRequest).Resources {
			fail(t.ResourceName, r.Err)
		}
		resp, _ := r.Response.(*kmsg.DescribeConfigsResponse)
		for _, t := range cmp.Or(resp, &kmsg.DescribeConfigsResponse{}).Resources {
			fail(t.ResourceName, errorForCode(side, "DescribeConfigs", partition{t.ResourceName, -1}, t.ErrorCode, ""))
			all[t.ResourceName] = configSet{}
			for _, c := range t.Configs {
				if c.Value != nil {
					all[t.ResourceName][c.Name] = configValue{*c.Value,
						c.Source == kmsg.ConfigSourceDynamicTopicConfig || resp.Version == 0 && !c.IsDefault}
				}
			}
		}
	}
	return all, errs
}

// topicConfigs returns the effective configs of the topics that the cluster describes, and the first error.
func (s *Session) topicConfigs(side Side, topics []string) (map[string]map[string]string, error) {
	described, errs := s.describeConfigs(side, proto.Any(), topics)
	all := map[string]map[string]string{}
	for topic, configs := range described { // any order: fills a map
		all[topic] = map[string]string{}
		for name, value := range configs { // any order: fills a map
			all[topic][name] = value.text
		}
	}
	return all, errs.first()
}
