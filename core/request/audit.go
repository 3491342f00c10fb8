package request

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/api"
	"odradek/core/errcode"
)

// Act is what somebody has changed, or wanted to, as operators are told.
type Act struct {
	Who  access.Subject
	What api.Key
	On   []string // names of what it was about, the first ones
	More int      // how many further names there are
	Code errcode.Code

	Changes bool     // it changes something for others
	Done    bool     // some of it was done, whatever Code says of the rest
	Denied  []string // rights that were lacking, the first ones
}

// actNames is how many names an act tells.
const actNames = 10

func (a *Act) on(name string) {
	const longest = 249
	if len(name) > longest {
		name = name[:longest] + "…"
	}
	if len(a.On) < actNames {
		a.On = append(a.On, name)
	} else {
		a.More++
	}
}

// Deny notes a right that was lacking.
func (a *Act) Deny(operation kmsg.ACLOperation, on kmsg.ACLResourceType, name string) {
	if len(a.Denied) < actNames {
		a.Denied = append(a.Denied, operation.String()+" "+on.String()+" "+name)
	}
}

// ActOf tells of a request that changes something for others; nil: it does not. Values of configurations are not told: they may be passwords.
func ActOf(who *access.Subject, req kmsg.Request) *Act {
	a := &Act{Who: *who, What: api.Key(req.Key()), Changes: true}
	switch r := req.(type) {
	case *kmsg.CreateTopicsRequest:
		for i := range r.Topics {
			a.on(r.Topics[i].Topic)
		}
	case *kmsg.DeleteTopicsRequest:
		for _, name := range r.TopicNames {
			a.on(name)
		}
		for i := range r.Topics {
			if t := &r.Topics[i]; t.Topic != nil {
				a.on(*t.Topic)
			} else {
				a.on("a topic by its id")
			}
		}
	case *kmsg.CreatePartitionsRequest:
		for i := range r.Topics {
			a.on(r.Topics[i].Topic)
		}
	case *kmsg.DeleteRecordsRequest:
		for i := range r.Topics {
			a.on(r.Topics[i].Topic)
		}
	case *kmsg.AlterConfigsRequest:
		for i := range r.Resources {
			a.on(r.Resources[i].ResourceType.String() + " " + r.Resources[i].ResourceName)
		}
	case *kmsg.IncrementalAlterConfigsRequest:
		for i := range r.Resources {
			a.on(r.Resources[i].ResourceType.String() + " " + r.Resources[i].ResourceName)
		}
	case *kmsg.CreateACLsRequest:
		for i := range r.Creations {
			c := &r.Creations[i]
			a.on(c.PermissionType.String() + " " + c.Principal + " " + c.Operation.String() + " " + c.ResourceType.String() + " " + c.ResourceName)
		}
	case *kmsg.AlterUserSCRAMCredentialsRequest:
		for i := range r.Upsertions {
			a.on(r.Upsertions[i].Name)
		}
		for i := range r.Deletions {
			a.on(r.Deletions[i].Name)
		}
	case *kmsg.DeleteGroupsRequest:
		for _, name := range r.Groups {
			a.on(name)
		}
	case *kmsg.OffsetDeleteRequest:
		a.on(r.Group)
	default:
		return a.ofCluster(req)
	}
	return a
}

// ofCluster is ActOf for what concerns the cluster as a whole.
func (a *Act) ofCluster(req kmsg.Request) *Act {
	switch r := req.(type) {
	case *kmsg.CreateDelegationTokenRequest:
		a.on(TokenOwner(r, &a.Who).String())
	case *kmsg.AlterClientQuotasRequest:
		for i := range r.Entries {
			for _, e := range r.Entries[i].Entity {
				a.on(e.Type + " " + *cmp.Or(e.Name, kmsg.StringPtr("<default>")))
			}
		}
	case *kmsg.AlterPartitionAssignmentsRequest:
		for i := range r.Topics {
			a.on(r.Topics[i].Topic)
		}
	case *kmsg.RenewDelegationTokenRequest, *kmsg.ExpireDelegationTokenRequest: // they name a token by its password
	case *kmsg.AddRaftVoterRequest, *kmsg.RemoveRaftVoterRequest, *kmsg.UnregisterControllerRequest:
	case *kmsg.DeleteACLsRequest, *kmsg.ElectLeadersRequest, *kmsg.UpdateFeaturesRequest, *kmsg.UnregisterBrokerRequest:
	default:
		return nil
	}
	return a
}

// Outcome notes how it ended: the first error of the answer, if there is one.
func (a *Act) Outcome(resp kmsg.Response) {
	note := func(code int16) {
		a.Done = a.Done || code == 0
		if a.Code == errcode.None {
			a.Code = errcode.Code(code)
		}
	}
	switch r := resp.(type) {
	case *kmsg.CreateTopicsResponse:
		each(r.Topics, func(t *kmsg.CreateTopicsResponseTopic) { note(t.ErrorCode) })
	case *kmsg.DeleteTopicsResponse:
		each(r.Topics, func(t *kmsg.DeleteTopicsResponseTopic) { note(t.ErrorCode) })
	case *kmsg.CreatePartitionsResponse:
		each(r.Topics, func(t *kmsg.CreatePartitionsResponseTopic) { note(t.ErrorCode) })
	case *kmsg.DeleteRecordsResponse:
		each(r.Topics, func(t *kmsg.DeleteRecordsResponseTopic) {
			each(t.Partitions, func(p *kmsg.DeleteRecordsResponseTopicPartition) { note(p.ErrorCode) })
		})
	case *kmsg.AlterConfigsResponse:
		each(r.Resources, func(c *kmsg.AlterConfigsResponseResource) { note(c.ErrorCode) })
	case *kmsg.IncrementalAlterConfigsResponse:
		each(r.Resources, func(c *kmsg.IncrementalAlterConfigsResponseResource) { note(c.ErrorCode) })
	case *kmsg.CreateACLsResponse:
		each(r.Results, func(c *kmsg.CreateACLsResponseResult) { note(c.ErrorCode) })
	case *kmsg.DeleteACLsResponse:
		each(r.Results, func(c *kmsg.DeleteACLsResponseResult) {
			note(c.ErrorCode)
			each(c.MatchingACLs, func(m *kmsg.DeleteACLsResponseResultMatchingACL) {
				a.on(m.PermissionType.String() + " " + m.Principal + " " + m.Operation.String() + " " + m.ResourceType.String() + " " + m.ResourceName)
			})
		})
	case *kmsg.AlterUserSCRAMCredentialsResponse:
		each(r.Results, func(u *kmsg.AlterUserSCRAMCredentialsResponseResult) { note(u.ErrorCode) })
	case *kmsg.DeleteGroupsResponse:
		each(r.Groups, func(g *kmsg.DeleteGroupsResponseGroup) { note(g.ErrorCode) })
	case *kmsg.OffsetDeleteResponse:
		note(r.ErrorCode)
	case *kmsg.ElectLeadersResponse:
		note(r.ErrorCode)
	case *kmsg.UpdateFeaturesResponse:
		note(r.ErrorCode)
	case *kmsg.UnregisterBrokerResponse, *kmsg.CreateDelegationTokenResponse, *kmsg.RenewDelegationTokenResponse,
		*kmsg.ExpireDelegationTokenResponse, *kmsg.AlterClientQuotasResponse, *kmsg.AlterPartitionAssignmentsResponse,
		*kmsg.AddRaftVoterResponse, *kmsg.RemoveRaftVoterResponse, *kmsg.UnregisterControllerResponse:
		VisitErrors(resp, func(code *int16, _ **string) { note(*code) })
	}
}

func each[T any](list []T, visit func(*T)) {
	for i := range list {
		visit(&list[i])
	}
}
