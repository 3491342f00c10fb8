package loglevel

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// Describe fills in the BROKER_LOGGER resources of a response, which has the resources in the order of the request.
func (l *Levels) Describe(req *kmsg.DescribeConfigsRequest, resp *kmsg.DescribeConfigsResponse) {
	for i := range min(len(req.Resources), len(resp.Resources)) {
		wanted, r := req.Resources[i].ConfigNames, &resp.Resources[i]
		if r.ResourceType != kmsg.ConfigResourceTypeBrokerLogger || r.ErrorCode != 0 {
			continue
		}
		for logger := range count {
			for name := range strings.FieldsSeq(names[logger]) {
				if len(wanted) == 0 || slices.Contains(wanted, name) {
					r.Configs = append(r.Configs, kmsg.DescribeConfigsResponseResourceConfig{Name: name,
						Value: new(l.nameOf(logger)), Source: kmsg.ConfigSourceDynamicBrokerLoggerConfig})
				}
			}
		}
	}
}

type resource = kmsg.IncrementalAlterConfigsRequestResource

// Alter applies the BROKER_LOGGER resources of a request to the node with the ID self. It removes them from the request
// and returns their results. The changes of a resource apply together or not at all.
func (l *Levels) Alter(req *kmsg.IncrementalAlterConfigsRequest, self string,
	log *slog.Logger) (results []kmsg.IncrementalAlterConfigsResponseResource) {
	isLogger := func(r resource) bool { return r.ResourceType == kmsg.ConfigResourceTypeBrokerLogger }
	occurrences := map[string]int{}
	for _, r := range req.Resources {
		if isLogger(r) {
			occurrences[r.ResourceName]++
		}
	}
	for _, r := range req.Resources {
		if !isLogger(r) {
			continue
		}
		result := kmsg.IncrementalAlterConfigsResponseResource{ResourceType: r.ResourceType,
			ResourceName: r.ResourceName}
		if changes, code, err := validate(&r, self, occurrences[r.ResourceName]); err != nil {
			result.ErrorCode, result.ErrorMessage = int16(code), new(err.Error())
		} else if !req.ValidateOnly {
			for i, c := range changes { // logged first, because the change may silence the record
				to := "inherited"
				if c.level != nil {
					to = *r.Configs[i].Value
				}
				log.Warn("log-level-changed", "logger", c.logger.String(), "to", to)
				l.apply(c)
			}
		}
		results = append(results, result)
	}
	req.Resources = slices.DeleteFunc(req.Resources, isLogger)
	return results
}

// validate parses the changes of a resource. It must reject every malformed resource, because the authorizer lets
// malformed resources through so that clients get the same error codes as from Kafka.
func validate(r *resource, self string, occurrences int) (changes []change, _ errcode.Code, _ error) {
	if occurrences > 1 {
		return nil, errcode.InvalidRequest, errors.New("each resource must appear at most once")
	}
	if r.ResourceName != self {
		return nil, errcode.InvalidRequest,
			fmt.Errorf("this is node %s, not %.20q: send the request to the node that it names", self, r.ResourceName)
	}
	seen := map[string]bool{}
	for _, c := range r.Configs {
		var err error
		switch deletes := c.Op == kmsg.IncrementalAlterConfigOpDelete; {
		case seen[c.Name] || c.Value == nil && !deletes:
			err = fmt.Errorf("the logger %.100q must appear once, with a level", c.Name)
		case deletes && c.Name == Root.String():
			err = errors.New("the root logger must have a level")
		case deletes:
			c.Value = nil
		case c.Op != kmsg.IncrementalAlterConfigOpSet:
			err = fmt.Errorf("%v operation is not allowed for the BROKER_LOGGER resource", c.Op)
		}
		if seen[c.Name] = true; err != nil {
			return nil, errcode.InvalidRequest, err
		}
		parsed, err := parseChange(c.Name, c.Value)
		if err != nil {
			return nil, errcode.InvalidConfig, err
		}
		changes = append(changes, parsed)
	}
	return changes, errcode.None, nil
}
