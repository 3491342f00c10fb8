package runtime

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/security"
)

// GroupReader returns the reader of the groups in tokens and certificates, which may be nil.
func (n *Node) GroupReader() *security.GroupReader { return n.guard.groups }

// logGroupDeny logs the warnings about a DENY for a group that the effects of this turn call for.
func (n *Node) logGroupDeny() {
	if n.fx.Publish != nil && n.served { // before the node serves, the image may be an old one
		n.guard.watchGroupDeny(n.fx.Publish)
	}
	for i := range n.fx.Replies {
		if r := &n.fx.Replies[i]; r.Key == api.BrokerRegistration {
			n.guard.explainRejection(n.Image(), r.Body)
		}
	}
}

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

// explainRejection logs a possible cause of a rejected registration that the broker itself may not know.
func (g *guard) explainRejection(img *image.Image, response kmsg.Response) {
	r, ok := response.(*kmsg.BrokerRegistrationResponse)
	if ok && errcode.Code(r.ErrorCode) == errcode.UnsupportedVersion && g.rights != nil &&
		access.ReliesOnGroupDeny(img) {
		g.log.Warn("group-deny-requires-support")
	}
}
