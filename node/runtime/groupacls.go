package runtime

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/request"
	"odradek/core/security"
	"odradek/node/runtime/trouble"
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

// reportGroupDeny extends after, which may be nil, to report the gaps in DENY ACLs for groups to odradek cluster
// health. Only a client that may describe the cluster learns of them, because they show where to escape a DENY.
func (n *Node) reportGroupDeny(req *kmsg.DescribeLogDirsRequest, after request.After) request.After {
	if n.guard.rights == nil {
		return after
	}
	_, asked := api.Tagged(&req.UnknownTags, access.GroupsTag)
	gaps := groupDenyGaps(n.Image())
	return func(body kmsg.Response) {
		if after != nil {
			after(body)
		}
		if resp := body.(*kmsg.DescribeLogDirsResponse); resp.ErrorCode == 0 && len(resp.Dirs) > 0 { // authorized
			gaps.AddTo(resp, asked)
		}
	}
}

func groupDenyGaps(img *image.Image) (gaps trouble.GroupDenyGaps) {
	anySource := false
	for b := range img.Brokers() {
		switch {
		case !image.Offers(b.Features, access.GroupACLsFeature):
			gaps.Ignoring = append(gaps.Ignoring, int32(b.ID))
		case !image.Offers(b.Features, access.CredentialGroupsFeature):
			gaps.Sourceless = append(gaps.Sourceless, int32(b.ID))
		default:
			anySource = true
		}
	}
	if !anySource {
		gaps.Sourceless = nil
	}
	if len(gaps.Ignoring)+len(gaps.Sourceless) == 0 || !access.ReliesOnGroupDeny(img) {
		return trouble.GroupDenyGaps{}
	}
	return gaps
}
