package workload

import (
	"fmt"
	"math"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/prng"
	"odradek/core/quota"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// tenantLine is in the names of the tenants' lines, and the name of the user that they share.
const tenantLine = "tenant"

// tenantOf reports whether a line is a tenant's.
func tenantOf(l *Line) bool { return strings.Contains(l.Name, tenantLine) }

func (c *Client) addTenants() {
	landlord := &quotaAdmin{c: c, rng: scenario.Source(c.W.Opt.Seed, scenario.ForQuotas+1)}
	c.add("q", landlord).to = func() string { return scenario.Pick(&landlord.rng, c.W.Bootstrap()...) }
	for i := range c.W.Opt.Quotas.Tenants {
		t := &tenant{c: c, rng: scenario.Source(c.W.Opt.Seed, scenario.ForQuotas+2+scenario.Purpose(i))}
		t.reads, t.heeds = t.rng.IntN(3) == 0, t.rng.IntN(2) == 0
		l := c.add(fmt.Sprint(tenantLine, i), t)
		l.to = func() string { return scenario.Pick(&t.rng, c.W.Bootstrap()...) }
		l.Patient += tenantWaits
		landlord.clients = append(landlord.clients, l.Name)
	}
}

// quotaAdmin sets quotas, changes them and takes them away.
type quotaAdmin struct {
	c       *Client
	rng     prng.Source
	clients []string // of the tenants
	again   Time
	busy    bool
}

func (l *quotaAdmin) Poll(now Time) kmsg.Request {
	if l.busy || now < l.again || l.c.W.Phase != cluster.PhaseSafety {
		return nil
	}
	l.busy, l.again = true, now+1+Time(l.rng.N(uint64(l.c.W.Opt.Quotas.Every)))
	req := kmsg.NewPtrAlterClientQuotasRequest()
	req.Version = int16(l.rng.IntN(2))
	user := kmsg.AlterClientQuotasRequestEntryEntity{Type: quota.User,
		Name: scenario.Pick(&l.rng, kmsg.StringPtr(tenantLine), nil)}
	client := kmsg.AlterClientQuotasRequestEntryEntity{Type: quota.ClientID,
		Name: scenario.Pick(&l.rng, kmsg.StringPtr(scenario.Pick(&l.rng, l.clients...)), &l.c.name, nil)}
	e := kmsg.AlterClientQuotasRequestEntry{
		Entity: scenario.Pick(&l.rng, [][]kmsg.AlterClientQuotasRequestEntryEntity{{user}, {client},
			{user, client}}...)}
	// of two, in bytes a second: the world's own clients must come to an end
	power := scenario.Pick[uint64](&l.rng, 14, 17)
	if e.Entity[0].Name != nil && strings.Contains(*e.Entity[0].Name, tenantLine) {
		power = scenario.Pick[uint64](&l.rng, 12, 13, 14)
	}
	for _, key := range quota.Keys[:quota.Request] {
		e.Ops = append(e.Ops, kmsg.AlterClientQuotasRequestEntryOp{Key: key,
			Value: math.Float64frombits((1023 + power) << 52), Remove: l.rng.IntN(5) == 0})
	}
	req.Entries = append(req.Entries, e)
	return req
}

func (l *quotaAdmin) Answered(_ kmsg.Request, resp kmsg.Response) {
	l.busy = false
	code := errcode.Code(resp.(*kmsg.AlterClientQuotasResponse).Entries[0].ErrorCode)
	if code != errcode.None && code != errcode.NotController && code != errcode.RequestTimedOut {
		l.c.W.Fail(cluster.Correctness, "metadata",
			fmt.Sprintf("an AlterClientQuotas request returned the unexpected error %v",
				code))
	}
}

func (l *quotaAdmin) Lost() { l.busy = false }

func (l *quotaAdmin) Deadline(now Time) (Time, bool) { return l.again, l.again > now }

func (l *quotaAdmin) Unfinished() string { return "" }

// tenant takes all it can get. It reads a topic from the start again and again, or sends bytes to a
// topic that there is not: they count, and no judge of records is troubled.
type tenant struct {
	c      *Client
	rng    prng.Source
	reads  bool
	heeds  bool // it waits when it is told to
	again  Time
	busy   bool
	healed int // answers since the faults have ended
}

const (
	// tenantWaits is how much longer than others a tenant waits for an answer.
	tenantWaits = 20 * Second
	// tenantGetsOn is how many answers each must get when the faults are over (U3).
	tenantGetsOn = 2
)

func (t *tenant) Poll(now Time) kmsg.Request {
	if t.busy || now < t.again || t.healed >= tenantGetsOn {
		return nil
	}
	t.busy = true
	if t.reads {
		p := kmsg.NewFetchRequestTopicPartition()
		p.PartitionMaxBytes = 3000
		req := kmsg.NewPtrFetchRequest()
		req.Version, req.SessionEpoch = 11, -1
		req.Topics = []kmsg.FetchRequestTopic{{Topic: t.c.topic.Name, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
		return req
	}
	return &kmsg.ProduceRequest{Version: 8, Acks: 1, TimeoutMillis: 1000, Topics: []kmsg.ProduceRequestTopic{{
		Topic:      tenantLine,
		Partitions: []kmsg.ProduceRequestTopicPartition{{Records: make([]byte, scenario.Between(&t.rng, 100, 6000))}}}}}
}

func (t *tenant) Answered(_ kmsg.Request, resp kmsg.Response) {
	t.busy, t.again = false, t.c.W.Now+Time(t.rng.N(uint64(30*Millisecond)))
	if ms, _ := resp.(kmsg.ThrottleResponse).Throttle(); t.heeds {
		t.again += Time(ms) * Millisecond
	}
	if t.c.W.Phase > cluster.PhaseSafety {
		t.healed++
	}
}

func (t *tenant) Lost() { t.busy = false }

func (t *tenant) Deadline(now Time) (Time, bool) { return t.again, t.again > now }

func (t *tenant) Unfinished() string {
	if t.healed < tenantGetsOn {
		return "U3: a client makes no progress although the client is within its quota"
	}
	return ""
}
