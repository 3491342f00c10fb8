package workload

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/base/prng"
	"odradek/core/config"
	"odradek/core/image"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// probesPerRun is the average number of requests of a prober, if it loses no time to faults.
const probesPerRun = 80

// prober sends read-only requests with random versions and arguments while faults occur. It ignores the responses,
// which the reference model checks.
type prober struct {
	pacing
	w    *Driver
	line *Line
	rng  prng.Source
}

// addProbers adds a prober that is a super user, and one that is the guest.
func (c *Client) addProbers() {
	for i, name := range []string{"p", "p" + guestName} {
		p := &prober{w: c.W, rng: scenario.Source(c.W.Opt.Seed, scenario.ForProbes+1+scenario.Purpose(i))}
		p.line = c.add(name, p)
		p.line.to = func() string { return scenario.Pick(&p.rng, c.W.Bootstrap()...) }
	}
	c.addLogProbers()
	c.addGroupProbers()
	c.addAdminProbers()
}

// maxPause returns the longest time between two requests of a prober of groups or logs.
func (p *prober) maxPause() uint64 {
	return uint64(p.w.Opt.Safety) / (probesPerRun * p.w.Opt.ProbeFactor())
}

func (p *prober) Poll(now Time) kmsg.Request {
	process := p.line.Ch.Node.P
	if p.busy || now < p.nextAt || p.w.Phase != cluster.PhaseSafety || process == nil || process.View.Image == nil {
		return nil
	}
	p.busy, p.nextAt = true, now+Time(p.rng.N(2*uint64(p.w.Opt.Safety)/probesPerRun))
	req := p.request(process.View.Image)
	served, _ := api.Lookup(api.Key(req.Key()))
	if find, ok := req.(*kmsg.FindCoordinatorRequest); ok && find.CoordinatorType != config.GroupKeyType {
		served.Min = 1 // version 0 has no key type
	}
	req.SetVersion(p.version(served.Min, served.Max))
	return req
}

// version returns a version in a range. It prefers the latest one, which has the most fields.
func (p *prober) version(from, to int16) int16 {
	return scenario.Pick(&p.rng, int16(scenario.Between(&p.rng, int(from), int(to))), to)
}

// some returns up to three random values, or nil.
func some[T any](rng *prng.Source, generate func() T) (list []T) {
	for range rng.IntN(4) {
		list = append(list, generate())
	}
	return list
}

func (p *prober) flag() bool { return p.rng.IntN(2) == 0 }

// optional returns one of the texts, or nil in half of the cases.
func (p *prober) optional(texts ...string) *string {
	return scenario.Pick(&p.rng, nil, kmsg.StringPtr(scenario.Pick(&p.rng, texts...)))
}

// topic returns an existing topic in most cases, and otherwise an unknown, internal or invalid one.
func (p *prober) topic(img *image.Image) *image.Topic {
	if topics := slices.Collect(img.Topics()); len(topics) > 0 && p.rng.IntN(4) > 0 {
		return scenario.Pick(&p.rng, topics...)
	}
	return &image.Topic{ID: [16]byte{15: 9},
		Name: scenario.Pick(&p.rng, "tx", "a/b", "..", config.GroupsTopic, "__cluster_metadata")}
}

func (p *prober) request(img *image.Image) kmsg.Request {
	rng, name := &p.rng, func() string { return p.topic(img).Name }
	switch rng.IntN(12) {
	case 0:
		return &kmsg.DescribeClusterRequest{IncludeClusterAuthorizedOperations: p.flag(),
			EndpointType: scenario.Pick[int8](rng, 1, 1, 1, 2, 3), IncludeFencedBrokers: p.flag()}
	case 1:
		return p.findCoordinator(img)
	case 2, 3:
		req := &kmsg.DescribeTopicPartitionsRequest{ResponsePartitionLimit: scenario.Pick[int32](rng, 0, 2, 3, 5000),
			Topics: some(rng, func() kmsg.DescribeTopicPartitionsRequestTopic {
				return kmsg.DescribeTopicPartitionsRequestTopic{Topic: name()}
			})}
		if p.flag() {
			req.Cursor = &kmsg.DescribeTopicPartitionsRequestCursor{Topic: name(), Partition: int32(rng.IntN(5) - 1)}
		}
		return req
	case 4:
		return &kmsg.ListPartitionReassignmentsRequest{TimeoutMillis: 300,
			Topics: scenario.Pick(rng, nil, []kmsg.ListPartitionReassignmentsRequestTopic{
				{Topic: name(), Partitions: some(rng, func() int32 { return int32(rng.IntN(4) - 1) })}})}
	case 5:
		return &kmsg.DescribeACLsRequest{ResourceType: scenario.Pick[kmsg.ACLResourceType](rng, 1, 1, 2, 7),
			ResourceName: p.optional(name()), ResourcePatternType: kmsg.ACLResourcePatternType(1 + rng.IntN(4)),
			Principal: p.optional("User:" + guestName), Host: p.optional("*", "*", "10.0.0.1"),
			Operation:      scenario.Pick[kmsg.ACLOperation](rng, 1, 1, 2, 8),
			PermissionType: kmsg.ACLPermissionType(1 + rng.IntN(3))}
	case 6:
		return &kmsg.DescribeClientQuotasRequest{Strict: p.flag(), Components: some(rng, p.quotaComponent)}
	case 7:
		return &kmsg.DescribeUserSCRAMCredentialsRequest{
			Users: some(rng, func() kmsg.DescribeUserSCRAMCredentialsRequestUser {
				return kmsg.DescribeUserSCRAMCredentialsRequestUser{Name: scenario.Pick(rng, guestName, tenantName)}
			})}
	case 8:
		return &kmsg.DescribeConfigsRequest{IncludeSynonyms: p.flag(),
			Resources: some(rng, func() kmsg.DescribeConfigsRequestResource {
				return kmsg.DescribeConfigsRequestResource{
					ResourceType: scenario.Pick[kmsg.ConfigResourceType](rng, 2, 2, 2, 4, 4, 16, 32),
					ResourceName: scenario.Pick(rng, name(), name(), "", fmt.Sprint(1+rng.IntN(3))),
					ConfigNames:  scenario.Pick(rng, nil, []string{"segment.bytes", "min.insync.replicas"})}
			})}
	}
	return &kmsg.MetadataRequest{IncludeClusterAuthorizedOperations: p.flag(),
		IncludeTopicAuthorizedOperations: p.flag(), Topics: some(rng, func() kmsg.MetadataRequestTopic {
			t := p.topic(img)
			return kmsg.MetadataRequestTopic{Topic: &t.Name, TopicID: scenario.Pick(rng, t.ID, [16]byte{}, [16]byte{})}
		})}
}

// findCoordinator asks only for coordinators whose topic exists, because the request would otherwise create it.
func (p *prober) findCoordinator(img *image.Image) kmsg.Request {
	types := []int8{3}
	for _, c := range config.Coordinators {
		if _, ok := img.Topic(c.Topic); ok {
			types = append(types, c.KeyType, c.KeyType)
		}
	}
	key := func() string {
		return fmt.Sprint(scenario.Pick(&p.rng, "g", "😀", "g:"+p.topic(img).ID.String()+":"), p.rng.IntN(100))
	}
	return &kmsg.FindCoordinatorRequest{CoordinatorType: scenario.Pick(&p.rng, types...), CoordinatorKey: key(),
		CoordinatorKeys: some(&p.rng, key)}
}

func (p *prober) quotaComponent() kmsg.DescribeClientQuotasRequestComponent {
	c := kmsg.DescribeClientQuotasRequestComponent{MatchType: kmsg.QuotasMatchType(p.rng.IntN(3)),
		EntityType: scenario.Pick(&p.rng, "user", "user", "client-id", "client-id", "ip", "rack")}
	if (c.MatchType == 0) == (p.rng.IntN(10) > 0) {
		c.Match = kmsg.StringPtr(scenario.Pick(&p.rng, tenantName, "c0"))
	}
	return c
}
