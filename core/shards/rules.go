package shards

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/image"
)

// coordinatorRules authorizes the topic lookups and creations that coordinators perform for clients.
type coordinatorRules Host

// aclRules caches the ACLs of a metadata image. They are rarely needed, so they are built on first use.
type aclRules struct {
	rules *access.Rules
	of    *image.Image
}

func (r *coordinatorRules) MayDescribe(s *access.Subject, topic string) bool {
	return r.allows(s, kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, topic)
}

func (r *coordinatorRules) MayCreate(s *access.Subject, topic string) bool {
	return r.allows(s, kmsg.ACLOperationCreate, kmsg.ACLResourceTypeCluster, access.ClusterName) ||
		r.allows(s, kmsg.ACLOperationCreate, kmsg.ACLResourceTypeTopic, topic)
}

func (r *coordinatorRules) allows(s *access.Subject, op kmsg.ACLOperation, on kmsg.ACLResourceType, name string) bool {
	if r.acls.rules == nil || !r.acls.of.SameACLs(r.Committed) {
		settings, _ := access.SettingsOf(r.Config)
		if settings == nil {
			return true
		}
		r.acls = aclRules{access.NewRules(settings, r.Committed, true), r.Committed}
	}
	return r.acls.rules.Allows(s, op, on, name)
}
