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

// guestLine ends the names of lines on which a guest speaks, who may do what ACLs allow. Everybody else is a super user.
const guestLine = "guest"

// User implements cluster.Authenticated.
func (l *Line) User() access.Principal {
	if strings.HasSuffix(l.Name, guestLine) {
		return access.Principal{Type: "User", Name: guestLine}
	}
	if tenantOf(l) {
		return access.Principal{Type: "User", Name: tenantLine}
	}
	return access.Anonymous()
}

// grant is an ACL for the guest, about its client's topic.
type grant struct {
	deny, prefixed bool
	group          string // that the ACL names instead of the guest
	member         string // if set, the entry is not an ACL, but this user's membership in the group
	there          bool
	doubt          uint32 // the life of the node's in which a request about it may still come to pass, since its answer was lost
	unsure         bool
}

// granting changes one ACL after another. An answer holds from then on: over crashes, too.
type granting struct {
	c       *Client
	line    *Line
	rng     prng.Source
	left    int
	again   Time
	acls    []grant
	at      int // the ACL that the request under way is about
	busy    bool
	asked   uint32 // the node's life then
	changes int    // requests sent, and answers that came
}

func newGranting(c *Client) *granting {
	g := &granting{c: c, rng: scenario.Source(c.W.Opt.Seed, scenario.ForRights+scenario.Purpose(c.id)),
		left: c.opt.Rights}
	if c.W.Opt.GroupACLs() {
		g.acls = groupGrants()
		return g
	}
	g.acls = make([]grant, 4)
	for i := range g.acls {
		g.acls[i].deny, g.acls[i].prefixed = i%2 == 1, i/2 == 1
	}
	return g
}

func (g *granting) Poll(now Time) kmsg.Request {
	if g.busy || now < g.again || !g.c.known || g.left == 0 || g.c.W.Phase != cluster.PhaseSafety {
		return nil
	}
	g.left--
	g.busy, g.again, g.asked = true, now+Time(g.rng.N(uint64(g.c.W.Opt.Safety)/uint64(g.c.opt.Rights))), g.line.Ch.Life
	g.changes++
	g.at = g.pick()
	a := &g.acls[g.at]
	name, pattern, permission := g.c.topic.Name, kmsg.ACLResourcePatternTypeLiteral, kmsg.ACLPermissionTypeAllow
	if a.prefixed {
		name, pattern = name[:1], kmsg.ACLResourcePatternTypePrefixed
	}
	if a.deny {
		permission = kmsg.ACLPermissionTypeDeny
	}
	acl := a.forGroup(kmsg.CreateACLsRequestCreation{ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: name,
		ResourcePatternType: pattern, Principal: "User:" + guestLine, Host: "*", Operation: kmsg.ACLOperationDescribe,
		PermissionType: permission})
	if !a.there {
		return &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{acl}}
	}
	return &kmsg.DeleteACLsRequest{Version: 3, Filters: []kmsg.DeleteACLsRequestFilter{{ResourceType: acl.ResourceType,
		ResourceName: &acl.ResourceName, ResourcePatternType: pattern, Principal: &acl.Principal, Host: &acl.Host,
		Operation: acl.Operation, PermissionType: permission}}}
}

func (g *granting) Answered(_ kmsg.Request, resp kmsg.Response) {
	g.busy = false
	g.changes++
	a := &g.acls[g.at]
	var code errcode.Code
	switch r := resp.(type) {
	case *kmsg.CreateACLsResponse:
		code = errcode.Code(r.Results[0].ErrorCode)
	case *kmsg.DeleteACLsResponse:
		code = errcode.Code(r.Results[0].ErrorCode)
	}
	switch code {
	case errcode.None:
		a.there, a.unsure = !a.there, g.line.Ch.Life <= a.doubt
	case errcode.RequestTimedOut, errcode.NotController: // it may yet commit
		a.unsure, a.doubt = true, g.line.Ch.Life
	default:
		g.c.W.Fail(cluster.Correctness, "rights",
			fmt.Sprintf("an ACL change for topic %s returned the unexpected error %v", g.c.topic.Name, code))
	}
}

func (g *granting) Lost() {
	if g.busy {
		g.acls[g.at].unsure, g.acls[g.at].doubt = true, g.asked
		g.changes++
	}
	g.busy = false
}

func (g *granting) Deadline(now Time) (Time, bool) { return g.again, g.again > now && g.left > 0 }

func (g *granting) Unfinished() string { return "" }

// allows says what holds for the guest, and whether that is known.
func (g *granting) allows() (allowed, sure bool) {
	if g.busy {
		return false, false
	}
	return verdictOf(slices.Clone(g.acls))
}

// visiting asks as a guest where the topic's first partition begins, and is refused unless an ACL allows it.
type visiting struct {
	c       *Client
	line    *Line
	by      *granting
	again   Time
	busy    bool
	changes int // when it asked
}

func (v *visiting) Poll(now Time) kmsg.Request {
	if v.busy || now < v.again || !v.c.known || v.c.W.Phase != cluster.PhaseSafety {
		return nil
	}
	v.busy, v.again, v.changes = true, now+Time(v.by.rng.N(uint64(v.c.W.Opt.Safety)/uint64(2*v.c.opt.Rights))),
		v.by.changes
	t := trimming{topic: v.c.topic.Name}
	return t.look()
}

func (v *visiting) Answered(_ kmsg.Request, resp kmsg.Response) {
	v.busy = false
	code := errcode.Code(resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].ErrorCode)
	allowed, sure := v.by.allows()
	if !sure || v.changes != v.by.changes {
		return
	}
	if allowed == (code == errcode.TopicAuthorizationFailed) {
		v.c.W.Fail(cluster.Correctness, "rights",
			fmt.Sprintf("the broker's authorization decision for topic %s contradicts the ACLs (access allowed by "+
				"the ACLs=%t, response %v)",
				v.c.topic.Name, allowed, code))
	}
}

func (v *visiting) Lost() { v.busy = false }

func (v *visiting) Deadline(now Time) (Time, bool) { return v.again, v.again > now }

func (v *visiting) Unfinished() string { return "" }

// addRights adds the lines of both.
func (c *Client) addRights() {
	g := newGranting(c)
	g.line = c.add("r", g)
	v := &visiting{c: c, by: g}
	v.line = c.add(guestLine, v)
}
