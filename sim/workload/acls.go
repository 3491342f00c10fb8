package workload

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/errcode"
	"odradek/core/prng"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// guestName is the suffix of the connections of the guest user, who may do only what ACLs allow. All other users are
// super users.
const guestName = "guest"

// User implements cluster.Authenticated.
func (l *Line) User() access.Principal {
	if strings.HasSuffix(l.Name, guestName) {
		return access.Principal{Type: "User", Name: guestName}
	}
	if isTenant(l) {
		return access.Principal{Type: "User", Name: tenantName}
	}
	return access.Anonymous()
}

// aclEntry is an ACL for the guest on its client's topic.
type aclEntry struct {
	deny, prefixed bool
	group          string // the ACL names this group instead of the guest
	member         string // if set, the entry is not an ACL, but this user's membership in the group
	exists         bool
	uncertainUntil uint32 // the node's incarnation in which a request with a lost response may still take effect
	uncertain      bool
}

// aclAdmin changes one ACL at a time. A confirmed change must stay in effect, even across crashes.
type aclAdmin struct {
	client       *Client
	line         *Line
	rng          prng.Source
	changesLeft  int
	nextAt       Time
	acls         []aclEntry
	pendingIndex int // index of the ACL that the request in flight changes
	busy         bool
	sentIn       uint32 // the node's incarnation when the request was sent
	changes      int    // number of requests and responses so far
}

func newACLAdmin(c *Client) *aclAdmin {
	g := &aclAdmin{client: c, rng: scenario.Source(c.W.Opt.Seed, scenario.ForRights+scenario.Purpose(c.id)),
		changesLeft: c.opt.Rights}
	if c.W.Opt.GroupACLs() {
		g.acls = groupACLEntries()
		return g
	}
	g.acls = make([]aclEntry, 4)
	for i := range g.acls {
		g.acls[i].deny, g.acls[i].prefixed = i%2 == 1, i/2 == 1
	}
	return g
}

func (g *aclAdmin) Poll(now Time) kmsg.Request {
	if g.busy || now < g.nextAt || !g.client.known || g.changesLeft == 0 || g.client.W.Phase != cluster.PhaseSafety {
		return nil
	}
	g.changesLeft--
	g.busy, g.nextAt, g.sentIn = true, now+Time(g.rng.N(uint64(g.client.W.Opt.Safety)/uint64(g.client.opt.Rights))),
		g.line.Ch.Life
	g.changes++
	g.pendingIndex = g.pick()
	a := &g.acls[g.pendingIndex]
	name, pattern, permission := g.client.topic.Name, kmsg.ACLResourcePatternTypeLiteral, kmsg.ACLPermissionTypeAllow
	if a.prefixed {
		name, pattern = name[:1], kmsg.ACLResourcePatternTypePrefixed
	}
	if a.deny {
		permission = kmsg.ACLPermissionTypeDeny
	}
	acl := a.forGroup(kmsg.CreateACLsRequestCreation{ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: name,
		ResourcePatternType: pattern, Principal: "User:" + guestName, Host: "*", Operation: kmsg.ACLOperationDescribe,
		PermissionType: permission})
	if !a.exists {
		return &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{acl}}
	}
	return &kmsg.DeleteACLsRequest{Version: 3, Filters: []kmsg.DeleteACLsRequestFilter{{ResourceType: acl.ResourceType,
		ResourceName: &acl.ResourceName, ResourcePatternType: pattern, Principal: &acl.Principal, Host: &acl.Host,
		Operation: acl.Operation, PermissionType: permission}}}
}

func (g *aclAdmin) Answered(_ kmsg.Request, resp kmsg.Response) {
	g.busy = false
	g.changes++
	a := &g.acls[g.pendingIndex]
	var code errcode.Code
	switch r := resp.(type) {
	case *kmsg.CreateACLsResponse:
		code = errcode.Code(r.Results[0].ErrorCode)
	case *kmsg.DeleteACLsResponse:
		code = errcode.Code(r.Results[0].ErrorCode)
	}
	switch code {
	case errcode.None:
		a.exists, a.uncertain = !a.exists, g.line.Ch.Life <= a.uncertainUntil
	case errcode.RequestTimedOut, errcode.NotController: // The change may still be committed.
		a.uncertain, a.uncertainUntil = true, g.line.Ch.Life
	default:
		g.client.W.Fail(cluster.Correctness, "rights",
			fmt.Sprintf("an ACL change for topic %s returned the unexpected error %v", g.client.topic.Name, code))
	}
}

func (g *aclAdmin) Lost() {
	if g.busy {
		g.acls[g.pendingIndex].uncertain, g.acls[g.pendingIndex].uncertainUntil = true, g.sentIn
		g.changes++
	}
	g.busy = false
}

func (g *aclAdmin) Deadline(now Time) (Time, bool) {
	return g.nextAt, g.nextAt > now && g.changesLeft > 0
}

func (g *aclAdmin) Unfinished() string { return "" }

// allows reports whether the ACLs allow the guest's request, and whether that is certain.
func (g *aclAdmin) allows() (allowed, sure bool) {
	if g.busy {
		return false, false
	}
	return evaluateACLs(slices.Clone(g.acls))
}

// guestClient requests the start offset of the topic's first partition as the guest. The request must be denied unless
// an ACL allows it.
type guestClient struct {
	client  *Client
	line    *Line
	admin   *aclAdmin
	nextAt  Time
	busy    bool
	changes int // the admin's count when the request was sent
}

func (v *guestClient) Poll(now Time) kmsg.Request {
	if v.busy || now < v.nextAt || !v.client.known || v.client.W.Phase != cluster.PhaseSafety {
		return nil
	}
	v.busy, v.nextAt, v.changes = true,
		now+Time(v.admin.rng.N(uint64(v.client.W.Opt.Safety)/uint64(2*v.client.opt.Rights))),
		v.admin.changes
	t := trimming{topic: v.client.topic.Name}
	return t.look()
}

func (v *guestClient) Answered(_ kmsg.Request, resp kmsg.Response) {
	v.busy = false
	code := errcode.Code(resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].ErrorCode)
	allowed, sure := v.admin.allows()
	if !sure || v.changes != v.admin.changes {
		return
	}
	if allowed == (code == errcode.TopicAuthorizationFailed) {
		v.client.W.Fail(cluster.Correctness, "rights",
			fmt.Sprintf("the broker's authorization decision for topic %s contradicts the ACLs (access allowed by "+
				"the ACLs=%t, response %v)",
				v.client.topic.Name, allowed, code))
	}
}

func (v *guestClient) Lost() { v.busy = false }

func (v *guestClient) Deadline(now Time) (Time, bool) { return v.nextAt, v.nextAt > now }

func (v *guestClient) Unfinished() string { return "" }

// addACLClients adds the connections of the ACL admin and the guest.
func (c *Client) addACLClients() {
	g := newACLAdmin(c)
	g.line = c.add("r", g)
	v := &guestClient{client: c, admin: g}
	v.line = c.add(guestName, v)
}
