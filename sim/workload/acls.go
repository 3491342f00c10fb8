package workload

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/errcode"
	"odradek/core/request"
	"odradek/core/security/access"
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

// User implements cluster.Authenticated.
func (l *programLink) User() access.Principal {
	if strings.HasSuffix(l.program.name, guestName) {
		return access.Principal{Type: "User", Name: guestName}
	}
	return access.Anonymous()
}

// aclEntry is an ACL for the guest on its client's topic.
type aclEntry struct {
	deny, prefixed bool
	group          string // the ACL names this group instead of the guest
	member         string // if set, the entry is not an ACL, but this user's membership in the group
	exists         bool
}

// aclAdmin changes one ACL at a time.
type aclAdmin struct {
	pacing
	client       *Client
	rng          prng.Source
	changesLeft  int
	acls         []aclEntry
	pendingIndex int // index of the ACL that the request in flight changes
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
	if g.waits(now) || !g.client.known || g.changesLeft == 0 || g.client.W.Phase != cluster.PhaseSafety {
		return nil
	}
	g.changesLeft--
	g.busy, g.nextAt = true, now+Time(g.rng.N(uint64(g.client.W.Opt.Safety)/uint64(g.client.opt.Rights)))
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
		g.client.W.guestMayHaveACL = g.client.W.guestMayHaveACL || !a.deny
		return &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{acl}}
	}
	return &kmsg.DeleteACLsRequest{Version: 3, Filters: []kmsg.DeleteACLsRequestFilter{{ResourceType: acl.ResourceType,
		ResourceName: &acl.ResourceName, ResourcePatternType: pattern, Principal: &acl.Principal, Host: &acl.Host,
		Operation: acl.Operation, PermissionType: permission}}}
}

func (g *aclAdmin) Answered(_ kmsg.Request, resp kmsg.Response) {
	if a := &g.acls[g.pendingIndex]; request.FirstErrorCode(resp) == errcode.None {
		a.exists = !a.exists
	}
	g.busy = false
}

func (g *aclAdmin) Deadline(now Time) (Time, bool) {
	return g.nextAt, g.nextAt > now && g.changesLeft > 0
}

// guestClient requests the start offset of the topic's first partition as the guest. The reference model
// checks the authorization.
type guestClient struct {
	pacing
	client *Client
	admin  *aclAdmin
}

func (v *guestClient) Poll(now Time) kmsg.Request {
	if v.waits(now) || !v.client.known || v.client.W.Phase != cluster.PhaseSafety {
		return nil
	}
	v.busy, v.nextAt = true, now+Time(v.admin.rng.N(uint64(v.client.W.Opt.Safety)/uint64(2*v.client.opt.Rights)))
	t := trimming{topic: v.client.topic.Name}
	return t.look()
}

// Answered checks that the guest has no access before the first ALLOW rule. Black-box runs have no model for that.
func (v *guestClient) Answered(_ kmsg.Request, resp kmsg.Response) {
	v.busy = false
	w, cfg := v.client.W, v.client.W.Nodes[0].Cfg
	allowed := resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].ErrorCode == 0
	if allowed && w.Cfg.BlackBox && !w.guestMayHaveACL && cfg != nil && cfg.Authorizer && !cfg.AllowEveryone {
		w.Fail(cluster.Correctness, "authorization",
			"the guest has read an offset of topic "+v.client.topic.Name+", although no ACL allows that")
	}
}

// addACLClients adds the connections of the ACL admin and the guest.
func (c *Client) addACLClients() {
	g := newACLAdmin(c)
	c.add("r", g)
	c.add(guestName, &guestClient{client: c, admin: g})
}
