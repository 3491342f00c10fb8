package runtime

import (
	"odradek/core/access"
	"odradek/core/image"
	"odradek/core/security"
)

// GroupReader returns the reader of the groups in tokens and certificates, which may be nil.
func (n *Node) GroupReader() *security.GroupReader { return n.guard.groups }

// watchGroupDeny logs when a broker starts to undermine a DENY for a group. A controller of this release prevents
// that, but a controller of Apache Kafka or of an earlier release does not. Only the core's goroutine may call it.
func (g *guard) watchGroupDeny(img *image.Image) {
	if g.rights == nil {
		return
	}
	b := access.BrokerWithoutGroupACLs(img)
	open := b != nil && access.ReliesOnGroupDeny(img)
	if open && !g.groupDenyOpen {
		g.log.Warn("group-deny-not-enforced", "broker", b.ID)
	}
	g.groupDenyOpen = open
}
