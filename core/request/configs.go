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
		{Always, []Right{{describeConfigs, topic}}, Each, topicDenied},
		{Always, []Right{{describeConfigs, group}}, Each, groupDenied},
		{Others, []Right{{describeConfigs, cluster}}, Each, clusterDenied},
	},
	Authorize: authorizeDescribeConfigs,
}

func authorizeDescribeConfigs(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.DescribeConfigsRequest)
	kept, denied := splitAllowed(req.Resources, func(c *kmsg.DescribeConfigsRequestResource) bool {
		return j.mayConfigure(s, c.ResourceType, c.ResourceName)
	})
	req.Resources = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.DescribeConfigsResponse)
		for _, c := range denied {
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
	Needs:  []Need{{Always, []Right{{describeConfigs, cluster}}, Whole, clusterDenied}},
	Errors: singleError(func(r *kmsg.ListConfigResourcesResponse, v Visit) { v(&r.ErrorCode, nil) }),
}

var alterConfigsSpec = Spec{
	Key:       api.AlterConfigs,
	Shape:     Shape{Array(Fixed(1), Text(), Array(Text(), Text().OrNull(0))), Fixed(1)},
	Needs:     altersConfigs,
	Authorize: authorizeAlterConfigs,
	Errors: errorPerItem(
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
		Resources: auditResources(func(a *Act, q *kmsg.AlterConfigsRequest) {
			for _, c := range q.Resources {
				a.addResource(c.ResourceType.String() + " " + c.ResourceName)
			}
		}),
	},
}

func authorizeAlterConfigs(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.AlterConfigsRequest)
	occurrences := map[configResource]int{}
	for i := range req.Resources {
		occurrences[configResource{req.Resources[i].ResourceType, req.Resources[i].ResourceName}]++
	}
	tables := tableDenials{}
	change := func(e *kmsg.AlterConfigsRequestResourceConfig) (string, *string) { return e.Name, e.Value }
	kept, denied := splitAllowed(req.Resources, func(c *kmsg.AlterConfigsRequestResource) bool {
		malformed := hasMalformedChange(c.Configs, func(e *kmsg.AlterConfigsRequestResourceConfig) (string, bool) {
			return e.Name, e.Value == nil
		})
		if malformed || occurrences[configResource{c.ResourceType, c.ResourceName}] > 1 {
			return true
		}
		return j.mayConfigure(s, c.ResourceType, c.ResourceName) && (c.ResourceType != kmsg.ConfigResourceTypeTopic ||
			permitsTable(j, tables, c.ResourceName, c.Configs, change))
	})
	req.Resources = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.AlterConfigsResponse)
		for _, c := range denied {
			code, message := configError(s, c.ResourceType)
			message = tables.explain(c.ResourceType, c.ResourceName, message)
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
	Errors: errorPerItem(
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
		Resources: auditResources(func(a *Act, q *kmsg.IncrementalAlterConfigsRequest) {
			for _, c := range q.Resources {
				a.addResource(c.ResourceType.String() + " " + c.ResourceName)
			}
		}),
	},
}

func authorizeIncrementalAlterConfigs(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.IncrementalAlterConfigsRequest)
	occurrences := map[configResource]int{}
	for i := range req.Resources {
		occurrences[configResource{req.Resources[i].ResourceType, req.Resources[i].ResourceName}]++
	}
	tables := tableDenials{}
	change := func(e *kmsg.IncrementalAlterConfigsRequestResourceConfig) (string, *string) { return e.Name, e.Value }
	kept, denied := splitAllowed(req.Resources, func(c *kmsg.IncrementalAlterConfigsRequestResource) bool {
		malformed := hasMalformedChange(c.Configs,
			func(e *kmsg.IncrementalAlterConfigsRequestResourceConfig) (string, bool) {
				return e.Name, e.Value == nil && e.Op != kmsg.IncrementalAlterConfigOpDelete
			})
		if malformed || occurrences[configResource{c.ResourceType, c.ResourceName}] > 1 {
			return true
		}
		return j.mayConfigure(s, c.ResourceType, c.ResourceName) && (c.ResourceType != kmsg.ConfigResourceTypeTopic ||
			permitsTable(j, tables, c.ResourceName, c.Configs, change))
	})
	req.Resources = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.IncrementalAlterConfigsResponse)
		for _, c := range denied {
			code, message := configError(s, c.ResourceType)
			message = tables.explain(c.ResourceType, c.ResourceName, message)
			resp.Resources = append(resp.Resources, kmsg.IncrementalAlterConfigsResponseResource{
				ResourceType: c.ResourceType, ResourceName: c.ResourceName, ErrorCode: code, ErrorMessage: message,
			})
		}
	}
}

// configPermission returns the permission that is required for the configs of a resource type. It returns nil for an
// unknown type, which the handler rejects.
func configPermission(s *Spec, kind kmsg.ConfigResourceType) *Need {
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
	n := configPermission(s, kind)
	return n == nil || j.permits(n, name)
}

func configError(s *Spec, kind kmsg.ConfigResourceType) (int16, *string) {
	code := configPermission(s, kind).Code
	message := denialMessage(code)
	return int16(code), &message
}

// configResource identifies a resource whose configs a request changes. A request must not list a resource twice.
type configResource struct {
	kind kmsg.ConfigResourceType
	name string
}

// hasMalformedChange reports whether the changes repeat a key or lack a value. That error is reported instead of a
// missing permission.
func hasMalformedChange[T any](changes []T, inspect func(*T) (name string, lacksValue bool)) bool {
	seen := map[string]bool{}
	for i := range changes {
		name, lacksValue := inspect(&changes[i])
		if lacksValue || seen[name] {
			return true
		}
		seen[name] = true
	}
	return false
}

var describeClientQuotasSpec = Spec{
	Key:   api.DescribeClientQuotas,
	Shape: Shape{Array(Text(), Fixed(1), Text().OrNull(0)), Fixed(1)},
	Needs: []Need{{Always, []Right{{describeConfigs, cluster}}, Whole, clusterDenied}},
	Errors: singleError(func(r *kmsg.DescribeClientQuotasResponse, v Visit) {
		v(&r.ErrorCode, &r.ErrorMessage)
	}),
}

var alterClientQuotasSpec = Spec{
	Key:   api.AlterClientQuotas,
	Shape: Shape{Array(Array(Text(), Text().OrNull(0)), Array(Text(), Fixed(8), Fixed(1))), Fixed(1)},
	Needs: []Need{{Always, []Right{{alterConfigs, cluster}}, Whole, clusterDenied}},
	Errors: errorPerItem(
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
		Resources: auditResources(func(a *Act, q *kmsg.AlterClientQuotasRequest) {
			for _, entry := range q.Entries {
				for _, e := range entry.Entity {
					a.addResource(e.Type + " " + *cmp.Or(e.Name, kmsg.StringPtr("<default>")))
				}
			}
		}),
	},
}
