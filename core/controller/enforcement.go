package controller

import (
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/security/access"
)

// checkEnforcement rejects the first ACLs of a cluster while a node has no authorizer. That node would deny the
// requests of the other nodes, and would not start again (design record 148).
func (s *State) checkEnforcement(img *image.Image) *Problem {
	if access.HasACLs(img) {
		return nil
	}
	for b := range img.Brokers() {
		if access.LacksAuthorizer(b.Features) {
			return notEnforcedBy(b.ID)
		}
	}
	for _, id := range s.voters() {
		if c := img.Controller(id); c != nil && access.LacksAuthorizer(c.Features) {
			return notEnforcedBy(id)
		}
	}
	return nil
}

func notEnforcedBy(id record.NodeID) *Problem {
	return problem(errcode.PolicyViolation, "Node %d has no authorizer and would not enforce ACLs, so nothing was "+
		"changed. Restart it with authorizer.class.name, or with %s=false if it must ignore ACLs. Unregister it if "+
		"you have removed it.", id, config.AuthorizerEnableKey)
}
