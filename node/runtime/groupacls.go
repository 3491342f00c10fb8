package runtime

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/request"
	"odradek/core/request/query"
	"odradek/core/security"
	"odradek/core/security/access"
	"odradek/internal/base/trouble"
)

// GroupReader returns the reader of the groups in tokens and certificates, which may be nil.
func (n *Node) GroupReader() *security.GroupReader { return n.guard.groups }

// protectMemberships applies query.ProtectMemberships, and responds itself if no filter is left for the controller.
func (n *Node) protectMemberships(req *kmsg.DeleteACLsRequest, software string) (kmsg.Response, request.After) {
	addErrors := query.ProtectMemberships(n.Image(), req, software)
	if addErrors == nil || len(req.Filters) > 0 {
		return nil, addErrors
	}
	resp := req.ResponseKind()
	addErrors(resp)
	return resp, nil
}

// logGroupDeny inspects the core's latest outputs, and logs the warnings about DENY ACLs for user groups.
func (n *Node) logGroupDeny() {
	if n.fx.Publish != nil && n.served { // before the node serves, the metadata image may be an old one
		n.guard.watchGroupDeny(n.fx.Publish)
	}
	for i := range n.fx.Replies {
		if r := &n.fx.Replies[i]; r.Key == api.BrokerRegistration {
			n.guard.explainRejection(n.Image(), r.Body)
		}
	}
}

// watchGroupDeny logs a warning when the cluster has a DENY ACL for a user group and a registered broker does not
// enforce it. A controller of this release prevents that state, but a controller of Apache Kafka or of an earlier
// release does not. Only the core's goroutine may call watchGroupDeny.
func (g *guard) watchGroupDeny(img *image.Image) {
	if g.authorizer == nil {
		return
	}
	b := access.BrokerWithoutGroupACLs(img)
	unenforced := b != nil && access.ReliesOnGroupDeny(img)
	if unenforced && !g.groupDenyWarned {
		g.log.Warn("group-deny-not-enforced", "broker", b.ID)
	}
	g.groupDenyWarned = unenforced
}

// explainRejection logs on the controller that a broker's registration may have been rejected because of a DENY ACL for
// a user group. The rejected broker may not know that cause.
func (g *guard) explainRejection(img *image.Image, response kmsg.Response) {
	r, ok := response.(*kmsg.BrokerRegistrationResponse)
	if ok && errcode.Code(r.ErrorCode) == errcode.UnsupportedVersion && g.authorizer != nil &&
		access.ReliesOnGroupDeny(img) {
		g.log.Warn("group-deny-requires-support")
	}
}

// reportGroupDeny returns a response hook that calls after, which may be nil, and then adds the brokers that do not
// enforce DENY ACLs for user groups. odradek cluster health shows that list. Only a client that may describe the
// cluster receives it, because it reveals where a DENY can be bypassed.
func (n *Node) reportGroupDeny(req *kmsg.DescribeLogDirsRequest, after request.After) request.After {
	if n.guard.authorizer == nil {
		return after
	}
	_, asked := api.Tagged(&req.UnknownTags, access.GroupsTag)
	gaps := groupDenyGaps(n.Image())
	return func(body kmsg.Response) {
		if after != nil {
			after(body)
		}
		// The client is authorized.
		if resp := body.(*kmsg.DescribeLogDirsResponse); resp.ErrorCode == 0 && len(resp.Dirs) > 0 {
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
