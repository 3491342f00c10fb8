package workload

import (
	"fmt"
	"math"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/security/quota"
	"odradek/sim/cluster"
	"odradek/sim/requests"
	"odradek/sim/scenario"
)

// tenantName is part of the name of every tenant connection, and is the name of the tenants' shared user.
const tenantName = "tenant"

// isTenant reports whether a connection belongs to a tenant.
func isTenant(l *Line) bool { return strings.Contains(l.Name, tenantName) }

func (c *Client) addTenants() {
	admin := &quotaAdmin{client: c, rng: scenario.Source(c.W.Opt.Seed, scenario.ForQuotas+1)}
	c.add("q", admin).to = func() string { return scenario.Pick(&admin.rng, c.W.Bootstrap()...) }
	for i := range c.W.Opt.Quotas.Tenants {
		t := &tenant{client: c, rng: scenario.Source(c.W.Opt.Seed, scenario.ForQuotas+2+scenario.Purpose(i))}
		t.reads, t.backsOff = t.rng.IntN(3) == 0, t.rng.IntN(2) == 0
		l := c.add(fmt.Sprint(tenantName, i), t)
		l.to = func() string { return scenario.Pick(&t.rng, c.W.Bootstrap()...) }
		l.Patient += tenantExtraTimeout
		admin.clients = append(admin.clients, l.Name)
	}
}

// quotaAdmin sets, changes and removes quotas.
type quotaAdmin struct {
	pacing
	client  *Client
	rng     prng.Source
	clients []string // the tenants' client IDs
}

func (l *quotaAdmin) Poll(now Time) kmsg.Request {
	if l.waits(now) || l.client.W.Phase != cluster.PhaseSafety {
		return nil
	}
	l.busy, l.nextAt = true, now+1+Time(l.rng.N(uint64(l.client.W.Opt.Quotas.Every)))
	if cfg := l.client.W.Nodes[0].Cfg; cfg != nil && cfg.Authorizer && l.rng.IntN(3) == 0 {
		return l.changeACL()
	}
	req := kmsg.NewPtrAlterClientQuotasRequest()
	req.Version = int16(l.rng.IntN(2))
	user := kmsg.AlterClientQuotasRequestEntryEntity{Type: quota.User,
		Name: scenario.Pick(&l.rng, kmsg.StringPtr(tenantName), nil)}
	client := kmsg.AlterClientQuotasRequestEntryEntity{Type: quota.ClientID,
		Name: scenario.Pick(&l.rng, kmsg.StringPtr(scenario.Pick(&l.rng, l.clients...)), &l.client.name, nil)}
	e := kmsg.AlterClientQuotasRequestEntry{
		Entity: scenario.Pick(&l.rng, [][]kmsg.AlterClientQuotasRequestEntryEntity{{user}, {client},
			{user, client}}...)}
	// The quota is 2^power bytes per second. It must be high enough for the scenario's own clients to finish.
	power := scenario.Pick[uint64](&l.rng, 14, 17)
	if e.Entity[0].Name != nil && strings.Contains(*e.Entity[0].Name, tenantName) {
		power = scenario.Pick[uint64](&l.rng, 12, 13, 14)
	}
	for _, key := range quota.Keys[:quota.Request] {
		e.Ops = append(e.Ops, kmsg.AlterClientQuotasRequestEntryOp{Key: key,
			Value: math.Float64frombits((1023 + power) << 52), Remove: l.rng.IntN(5) == 0})
	}
	req.Entries = append(req.Entries, e)
	return req
}

// changeACL grants or revokes the tenants' access to all topics, so that both permitted and denied requests meet a
// quota.
func (l *quotaAdmin) changeACL() kmsg.Request {
	principal := "User:" + tenantName
	if l.rng.IntN(3) == 0 {
		return &kmsg.DeleteACLsRequest{Version: 3, Filters: []kmsg.DeleteACLsRequestFilter{{Principal: &principal,
			ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
			Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny}}}
	}
	return &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{{Principal: principal,
		ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: "*", Host: "*", Operation: kmsg.ACLOperationAll,
		ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral, PermissionType: kmsg.ACLPermissionTypeAllow}}}
}

// tenant uses as much bandwidth as it can. It repeatedly reads a topic from the start, or produces to a topic that does
// not exist. Those bytes count against the quota without affecting the record oracles.
type tenant struct {
	pacing
	client    *Client
	rng       prng.Source
	reads     bool
	backsOff  bool // it honors the throttle time
	responses int  // responses since the faults stopped
}

const (
	// tenantExtraTimeout is how much longer than other clients a tenant waits for a response.
	tenantExtraTimeout = 20 * Second
	// tenantMinResponses is the number of responses that each tenant must get after the faults stop (oracle U3).
	tenantMinResponses = 2
)

func (t *tenant) Poll(now Time) kmsg.Request {
	if t.waits(now) || t.responses >= tenantMinResponses {
		return nil
	}
	t.busy = true
	if t.reads {
		return requests.Version(11, requests.Fetch(t.client.topic.Name, 0, 0, 3000))
	}
	records := make([]byte, scenario.Between(&t.rng, 100, 6000))
	return requests.Version(8, requests.Produce(tenantName, 0, 1, 1000, records))
}

func (t *tenant) Answered(_ kmsg.Request, resp kmsg.Response) {
	t.busy, t.nextAt = false, t.client.W.Now+Time(t.rng.N(uint64(30*Millisecond)))
	if ms, _ := resp.(kmsg.ThrottleResponse).Throttle(); t.backsOff {
		t.nextAt += Time(ms) * Millisecond
	}
	if t.client.W.Phase > cluster.PhaseSafety {
		t.responses++
	}
}

func (t *tenant) Unfinished() string {
	if t.responses < tenantMinResponses {
		return "U3: a client makes no progress although the client is within its quota"
	}
	return ""
}
