package shards

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/security/access"
)

// coordinatorRules authorizes the topic lookups and creations that coordinators perform for clients.
type coordinatorRules Host

// aclRules caches the ACLs. They are rarely needed, so they are built on first use.
type aclRules struct{ access.Cache }

func (r *coordinatorRules) MayDescribe(s *access.Subject, topic string) bool {
	return r.allows(s, kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, topic)
}

func (r *coordinatorRules) MayCreate(s *access.Subject, topic string) bool {
	return r.allows(s, kmsg.ACLOperationCreate, kmsg.ACLResourceTypeCluster, access.ClusterName) ||
		r.allows(s, kmsg.ACLOperationCreate, kmsg.ACLResourceTypeTopic, topic)
}

func (r *coordinatorRules) allows(s *access.Subject, op kmsg.ACLOperation, on kmsg.ACLResourceType, name string) bool {
	rules := r.acls.Rules(r.Config, r.Committed)
	return rules == nil || rules.Allows(s, op, on, name)
}
