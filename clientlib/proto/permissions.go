package proto

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/request"
)

// Permission is an operation on a resource, as an ACL allows it.
type Permission struct {
	Operation kmsg.ACLOperation
	Resource  kmsg.ACLResourceType
	Name      string // empty for the cluster, or if the name is unknown
}

// String returns a phrase such as "DESCRIBE on topic orders".
func (p Permission) String() string {
	kind := strings.ToLower(p.Resource.String())
	if p.Resource == kmsg.ACLResourceTypeTransactionalId {
		kind = "transactional ID"
	}
	if p.Name == "" {
		return fmt.Sprintf("%s on the %s", p.Operation, kind)
	}
	return fmt.Sprintf("%s on %s %s", p.Operation, kind, p.Name)
}

// defaultPermissions holds, for each authorization error, the resource type and the operation to report if the error
// does not name a request.
var defaultPermissions = map[errcode.Code]request.Right{
	errcode.TopicAuthorizationFailed:   {Operation: kmsg.ACLOperationDescribe, On: kmsg.ACLResourceTypeTopic},
	errcode.GroupAuthorizationFailed:   {Operation: kmsg.ACLOperationRead, On: kmsg.ACLResourceTypeGroup},
	errcode.TxnIDAuthorizationFailed:   {Operation: kmsg.ACLOperationWrite, On: kmsg.ACLResourceTypeTransactionalId},
	errcode.ClusterAuthorizationFailed: {Operation: kmsg.ACLOperationDescribe, On: kmsg.ACLResourceTypeCluster},
}

// ChangeTierOp is the Op of an error for a ManageTier request that starts work. Such a request requires a different
// permission than one that only reads the status.
const ChangeTierOp = "ManageTier(change)"

// groupOps lists the prefixes of Error.Op that are followed by a group ID, but are not the name of a request.
var groupOps = []string{"the coordinator of ", "consumer group "}

// MissingPermission returns the permission whose absence caused the error, if there is one. It reads
// the table that the broker uses to authorize requests.
func (e *Error) MissingPermission() (Permission, bool) {
	right, denied := defaultPermissions[e.Code]
	if !denied {
		return Permission{}, false
	}
	name, subject, _ := strings.Cut(e.Op, " ")
	for _, prefix := range groupOps {
		if id, ok := strings.CutPrefix(e.Op, prefix); ok {
			subject = id
		}
	}
	for _, need := range requiredPermissions(name) {
		betweenNodes := need.When == request.AtController || need.When == request.Replicas ||
			need.When == request.Brokers
		i := slices.IndexFunc(need.Any, func(r request.Right) bool { return r.On == right.On })
		otherCause := (need.When == request.Tables) != (e.Message == request.TableDenied)
		if need.Code != e.Code || betweenNodes || otherCause {
			continue
		}
		if i < 0 {
			continue
		}
		right = need.Any[i]
		if last := need.Any[len(need.Any)-1]; last.On == kmsg.ACLResourceTypeTopic && e.Topic != "" {
			right = last // a permission on the topic is narrower than the alternative on the cluster
		}
		break
	}
	switch right.On {
	case kmsg.ACLResourceTypeTopic:
		subject = e.Topic
	case kmsg.ACLResourceTypeCluster:
		subject = ""
	}
	return Permission{right.Operation, right.On, subject}, true
}

// requiredPermissions returns the permissions that the request with the given name requires.
func requiredPermissions(name string) []request.Need {
	if name == ChangeTierOp {
		return request.Lookup(api.ManageTier).Needs[1:]
	}
	for _, r := range slices.Concat(api.Served, api.TierServed, api.MirrorServed, api.IcebergServed) {
		if spec := request.Lookup(r.Key); spec != nil && strings.EqualFold(r.Name, name) {
			return spec.Needs
		}
	}
	return nil
}

// MissingPermissions returns the distinct permissions whose absence caused err or any error that it
// wraps or joins. It returns nil if no request was denied.
func MissingPermissions(err error) []Permission {
	var out []Permission
	seen := map[Permission]bool{}
	var visit func(err error)
	visit = func(err error) {
		if e, ok := err.(*Error); ok {
			if p, denied := e.MissingPermission(); denied && !seen[p] {
				seen[p], out = true, append(out, p)
			}
		}
		switch e := err.(type) {
		case interface{ Unwrap() error }:
			visit(e.Unwrap())
		case interface{ Unwrap() []error }:
			for _, one := range e.Unwrap() {
				visit(one)
			}
		}
	}
	visit(err)
	return out
}
