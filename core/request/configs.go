package request

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
)

// configSpecs are the requests that read and change configs and quotas.
var configSpecs = []*Spec{
	&describeConfigsSpec, &listConfigResourcesSpec, &alterConfigsSpec, &incrementalAlterConfigsSpec,
	&describeClientQuotasSpec, &alterClientQuotasSpec,
}

var describeConfigsSpec = Spec{
	Key:   api.DescribeConfigs,
	Shape: Shape{Array(Fixed(1), Text(), List(Text()).OrNull(0)), Fixed(1), Fixed(1).Since(3)},
	Needs: []Need{
		{Always, []Right{{describeConfigs, topic}}, Each, noTopic},
		{Always, []Right{{describeConfigs, group}}, Each, noGroup},
		{Others, []Right{{describeConfigs, cluster}}, Each, noCluster},
	},
	Authorize: authorizeDescribeConfigs,
}

func authorizeDescribeConfigs(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.DescribeConfigsRequest)
	kept, refused := split(req.Resources, func(c *kmsg.DescribeConfigsRequestResource) bool {
		return j.mayConfigure(s, c.ResourceType, c.ResourceName)
	})
	req.Resources = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.DescribeConfigsResponse)
		for _, c := range refused {
			code, message := configError(s, c.ResourceType)
			resp.Resources = append(resp.Resources, kmsg.DescribeConfigsResponseResource{
				ResourceType: c.ResourceType, ResourceName: c.ResourceName, ErrorCode: code, ErrorMessage: message,
			})
		}
	}
}

var listConfigResourcesSpec = Spec{
	Key:    api.ListConfigResources,
	Shape:  Shape{List(Fixed(1)).Since(1)},
	Needs:  []Need{{Always, []Right{{describeConfigs, cluster}}, Whole, noCluster}},
	Errors: one(func(r *kmsg.ListConfigResourcesResponse, v Visit) { v(&r.ErrorCode, nil) }),
}

var alterConfigsSpec = Spec{
	Key:       api.AlterConfigs,
	Shape:     Shape{Array(Fixed(1), Text(), Array(Text(), Text().OrNull(0))), Fixed(1)},
	Needs:     altersConfigs,
	Authorize: authorizeAlterConfigs,
	Errors: several(
		func(q *kmsg.AlterConfigsRequest, r *kmsg.AlterConfigsResponse) {
			for _, c := range q.Resources {
				r.Resources = append(r.Resources,
					kmsg.AlterConfigsResponseResource{ResourceType: c.ResourceType, ResourceName: c.ResourceName})
			}
		},
		func(r *kmsg.AlterConfigsResponse, visit Visit) {
			for i := range r.Resources {
				visit(&r.Resources[i].ErrorCode, &r.Resources[i].ErrorMessage)
			}
		}, nil),
	Audit: &Audit{
		Resources: resources(func(a *Act, q *kmsg.AlterConfigsRequest) {
			for _, c := range q.Resources {
				a.on(c.ResourceType.String() + " " + c.ResourceName)
			}
		}),
	},
}

func authorizeAlterConfigs(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.AlterConfigsRequest)
	times := map[configured]int{}
	for i := range req.Resources {
		times[configured{req.Resources[i].ResourceType, req.Resources[i].ResourceName}]++
	}
	kept, refused := split(req.Resources, func(c *kmsg.AlterConfigsRequestResource) bool {
		malformed := hasTwice(c.Configs, func(e *kmsg.AlterConfigsRequestResourceConfig) (string, bool) {
			return e.Name, e.Value == nil
		})
		return malformed || times[configured{c.ResourceType, c.ResourceName}] > 1 ||
			j.mayConfigure(s, c.ResourceType, c.ResourceName)
	})
	req.Resources = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.AlterConfigsResponse)
		for _, c := range refused {
			code, message := configError(s, c.ResourceType)
			resp.Resources = append(resp.Resources, kmsg.AlterConfigsResponseResource{
				ResourceType: c.ResourceType, ResourceName: c.ResourceName, ErrorCode: code, ErrorMessage: message,
			})
		}
	}
}

var incrementalAlterConfigsSpec = Spec{
	Key:       api.IncrementalAlterConfigs,
	Shape:     Shape{Array(Fixed(1), Text(), Array(Text(), Fixed(1), Text().OrNull(0))), Fixed(1)},
	Needs:     altersConfigs,
	Authorize: authorizeIncrementalAlterConfigs,
	Errors: several(
		func(q *kmsg.IncrementalAlterConfigsRequest, r *kmsg.IncrementalAlterConfigsResponse) {
			for _, c := range q.Resources {
				r.Resources = append(r.Resources, kmsg.IncrementalAlterConfigsResponseResource{
					ResourceType: c.ResourceType, ResourceName: c.ResourceName,
				})
			}
		},
		func(r *kmsg.IncrementalAlterConfigsResponse, visit Visit) {
			for i := range r.Resources {
				visit(&r.Resources[i].ErrorCode, &r.Resources[i].ErrorMessage)
			}
		}, nil),
	Audit: &Audit{
		Resources: resources(func(a *Act, q *kmsg.IncrementalAlterConfigsRequest) {
			for _, c := range q.Resources {
				a.on(c.ResourceType.String() + " " + c.ResourceName)
			}
		}),
	},
}

func authorizeIncrementalAlterConfigs(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.IncrementalAlterConfigsRequest)
	times := map[configured]int{}
	for i := range req.Resources {
		times[configured{req.Resources[i].ResourceType, req.Resources[i].ResourceName}]++
	}
	kept, refused := split(req.Resources, func(c *kmsg.IncrementalAlterConfigsRequestResource) bool {
		malformed := hasTwice(c.Configs, func(e *kmsg.IncrementalAlterConfigsRequestResourceConfig) (string, bool) {
			return e.Name, e.Value == nil && e.Op != kmsg.IncrementalAlterConfigOpDelete
		})
		return malformed || times[configured{c.ResourceType, c.ResourceName}] > 1 ||
			j.mayConfigure(s, c.ResourceType, c.ResourceName)
	})
	req.Resources = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.IncrementalAlterConfigsResponse)
		for _, c := range refused {
			code, message := configError(s, c.ResourceType)
			resp.Resources = append(resp.Resources, kmsg.IncrementalAlterConfigsResponseResource{
				ResourceType: c.ResourceType, ResourceName: c.ResourceName, ErrorCode: code, ErrorMessage: message,
			})
		}
	}
}

// needOf returns the need for the configs of a resource type, or nil for an unknown type, which the
// handler rejects.
func needOf(s *Spec, kind kmsg.ConfigResourceType) *Need {
	switch kind {
	case kmsg.ConfigResourceTypeTopic:
		return s.need(Always, topic)
	case kmsg.ConfigResourceTypeGroupConfig:
		return s.need(Always, group)
	case kmsg.ConfigResourceTypeBroker, kmsg.ConfigResourceTypeBrokerLogger, kmsg.ConfigResourceTypeClientMetrics:
		return s.need(Others, cluster)
	}
	return nil
}

func (j *Judge) mayConfigure(s *Spec, kind kmsg.ConfigResourceType, name string) bool {
	n := needOf(s, kind)
	return n == nil || j.has(n, name)
}

func configError(s *Spec, kind kmsg.ConfigResourceType) (int16, *string) {
	code := needOf(s, kind).Code
	message := refusal(code)
	return int16(code), &message
}

// configured is a resource whose configs a request changes. Naming it twice is an error.
type configured struct {
	kind kmsg.ConfigResourceType
	name string
}

// hasTwice reports whether changes repeat a key or lack a value. That error is reported before a
// missing permission.
func hasTwice[T any](changes []T, look func(*T) (name string, lacks bool)) bool {
	seen := map[string]bool{}
	for i := range changes {
		name, lacks := look(&changes[i])
		if lacks || seen[name] {
			return true
		}
		seen[name] = true
	}
	return false
}

var describeClientQuotasSpec = Spec{
	Key:   api.DescribeClientQuotas,
	Shape: Shape{Array(Text(), Fixed(1), Text().OrNull(0)), Fixed(1)},
	Needs: []Need{{Always, []Right{{describeConfigs, cluster}}, Whole, noCluster}},
	Errors: one(func(r *kmsg.DescribeClientQuotasResponse, v Visit) {
		v(&r.ErrorCode, &r.ErrorMessage)
	}),
}

var alterClientQuotasSpec = Spec{
	Key:   api.AlterClientQuotas,
	Shape: Shape{Array(Array(Text(), Text().OrNull(0)), Array(Text(), Fixed(8), Fixed(1))), Fixed(1)},
	Needs: []Need{{Always, []Right{{alterConfigs, cluster}}, Whole, noCluster}},
	Errors: several(
		func(q *kmsg.AlterClientQuotasRequest, r *kmsg.AlterClientQuotasResponse) {
			for _, e := range q.Entries {
				var out kmsg.AlterClientQuotasResponseEntry
				for _, of := range e.Entity {
					out.Entity = append(out.Entity, kmsg.AlterClientQuotasResponseEntryEntity{Type: of.Type,
						Name: of.Name})
				}
				r.Entries = append(r.Entries, out)
			}
		},
		func(r *kmsg.AlterClientQuotasResponse, visit Visit) {
			for i := range r.Entries {
				visit(&r.Entries[i].ErrorCode, &r.Entries[i].ErrorMessage)
			}
		}, nil),
	Audit: &Audit{
		Resources: resources(func(a *Act, q *kmsg.AlterClientQuotasRequest) {
			for _, entry := range q.Entries {
				for _, e := range entry.Entity {
					a.on(e.Type + " " + *cmp.Or(e.Name, kmsg.StringPtr("<default>")))
				}
			}
		}),
	},
}
