package clientlib

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// ACL allows or denies a principal one operation on a resource.
type ACL struct {
	Principal  string // such as User:alice; User:* matches all users
	Host       string // the client address, or * for any
	Operation  kmsg.ACLOperation
	Permission kmsg.ACLPermissionType
	Type       kmsg.ACLResourceType
	Pattern    kmsg.ACLResourcePatternType // how Name is matched: LITERAL or PREFIXED
	Name       string
}

// ACLFilter selects ACLs. An empty or zero field matches any value, so the zero filter selects all ACLs.
type ACLFilter ACL

// anyValue is the ANY constant of Kafka's ACL enums.
const anyValue = 1

func (f *ACLFilter) applyWildcards() (name, principal, host *string) {
	for _, n := range []*int8{(*int8)(&f.Operation), (*int8)(&f.Permission), (*int8)(&f.Type), (*int8)(&f.Pattern)} {
		if *n == 0 {
			*n = anyValue
		}
	}
	orNil := func(text string) *string {
		if text == "" {
			return nil
		}
		return &text
	}
	return orNil(f.Name), orNil(f.Principal), orNil(f.Host)
}

// ACLs lists the ACLs that match a filter.
func (a *Admin) ACLs(ctx context.Context, f ACLFilter) ([]ACL, error) {
	req := kmsg.NewPtrDescribeACLsRequest()
	req.ResourceName, req.Principal, req.Host = f.applyWildcards()
	req.ResourceType, req.ResourcePatternType, req.Operation, req.PermissionType = f.Type, f.Pattern, f.Operation, f.Permission
	resp, broker, err := ask[*kmsg.DescribeACLsResponse](ctx, a, req, proto.Any(), nil)
	if err == nil {
		err = refusal("DescribeAcls", "", -1, broker, resp.ErrorCode, resp.ErrorMessage)
	}
	if err != nil {
		return nil, err
	}
	var out []ACL
	for _, r := range resp.Resources {
		for _, e := range r.ACLs {
			out = append(out, ACL{e.Principal, e.Host, e.Operation, e.PermissionType, r.ResourceType, r.ResourcePatternType, r.ResourceName})
		}
	}
	return out, nil
}

// CreateACLs creates ACLs. It is not an error if one already exists.
func (a *Admin) CreateACLs(ctx context.Context, acls ...ACL) error {
	if err := a.CheckGroupDeny(ctx, acls...); err != nil {
		return err
	}
	req := kmsg.NewPtrCreateACLsRequest()
	for _, e := range acls {
		c := kmsg.NewCreateACLsRequestCreation()
		c.Principal, c.Host, c.Operation, c.PermissionType, c.ResourceType, c.ResourcePatternType, c.ResourceName = e.Principal, e.Host, e.Operation, e.Permission, e.Type, e.Pattern, e.Name
		req.Creations = append(req.Creations, c)
	}
	resp, broker, err := ask(ctx, a, req, proto.Controller(), func(r *kmsg.CreateACLsResponse) errcode.Code {
		return anyMoved(len(r.Results), func(i int) int16 { return r.Results[i].ErrorCode })
	})
	if err != nil {
		return err
	}
	var failed []error
	for i := range resp.Results {
		failed = append(failed, refusal("CreateAcls", "", -1, broker, resp.Results[i].ErrorCode, resp.Results[i].ErrorMessage))
	}
	return errors.Join(failed...)
}

// DeleteACLs deletes the ACLs that match a filter, and returns them.
func (a *Admin) DeleteACLs(ctx context.Context, f ACLFilter) ([]ACL, error) {
	return a.deleteACLs(ctx, f)
}

// deleteACLs applies several filters in one request.
func (a *Admin) deleteACLs(ctx context.Context, filters ...ACLFilter) ([]ACL, error) {
	req := kmsg.NewPtrDeleteACLsRequest()
	for _, f := range filters {
		q := kmsg.NewDeleteACLsRequestFilter()
		q.ResourceName, q.Principal, q.Host = f.applyWildcards()
		q.ResourceType, q.ResourcePatternType = f.Type, f.Pattern
		q.Operation, q.PermissionType = f.Operation, f.Permission
		req.Filters = append(req.Filters, q)
	}
	resp, broker, err := ask(ctx, a, req, proto.Controller(), func(r *kmsg.DeleteACLsResponse) errcode.Code {
		return anyMoved(len(r.Results), func(i int) int16 { return r.Results[i].ErrorCode })
	})
	if err != nil {
		return nil, err
	}
	var out []ACL
	var failed []error
	for i := range resp.Results {
		r := &resp.Results[i]
		failed = append(failed, refusal("DeleteAcls", "", -1, broker, r.ErrorCode, r.ErrorMessage))
		for _, m := range r.MatchingACLs {
			out = append(out, ACL{m.Principal, m.Host, m.Operation, m.PermissionType, m.ResourceType, m.ResourcePatternType, m.ResourceName})
		}
	}
	return out, errors.Join(failed...)
}

// Restricted reports whether ACLs restrict the client's principal, so that brokers may omit resources
// from listings. It is false without an authorizer, and for a principal that may manage ACLs.
func (a *Admin) Restricted(ctx context.Context) (bool, error) {
	req := kmsg.NewPtrDescribeClusterRequest()
	req.EndpointType, req.IncludeClusterAuthorizedOperations = 1, true
	resp, broker, err := ask[*kmsg.DescribeClusterResponse](ctx, a, req, proto.Any(), nil)
	if errors.Is(err, proto.ErrUnsupported) { // before Kafka 2.8
		return false, nil
	}
	if err == nil {
		err = refusal("DescribeCluster", "", -1, broker, resp.ErrorCode, resp.ErrorMessage)
	}
	if err != nil {
		return false, err
	}
	allowed := resp.ClusterAuthorizedOperations // negative if the broker omits it
	return allowed >= 0 && allowed&(1<<kmsg.ACLOperationAlter) == 0, nil
}
