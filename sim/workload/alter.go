package workload

import (
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/errcode"
	"odradek/sim/cluster"
	"odradek/sim/requests"
	"odradek/sim/scenario"
)

// altering changes the properties of its client's topic while others produce and read, reads them back, and adds
// partitions to the topic. The oracle durable follows flush.messages as it is published at each acknowledgement.
type altering struct {
	pacing
	c      *Client
	rng    prng.Source
	left   int
	asks   bool  // the next request reads back
	count  int32 // partitions that there are at least
	wanted int32 // of the request under way
}

func newAltering(c *Client) *altering {
	return &altering{c: c, rng: scenario.Source(c.W.Opt.Seed, scenario.ForAlters+scenario.Purpose(c.id)),
		left: c.opt.Alters, count: c.topic.Partitions}
}

func (a *altering) Poll(now Time) kmsg.Request {
	if a.waits(now) || !a.c.known || a.left == 0 || a.c.W.Phase != cluster.PhaseSafety {
		return nil
	}
	a.busy, a.nextAt = true, now+Time(a.rng.N(uint64(a.c.W.Opt.Safety)/uint64(a.c.opt.Alters)))
	if a.asks {
		a.asks = false
		return a.describe()
	}
	a.left--
	a.asks = true
	if a.rng.IntN(6) == 0 {
		return a.grow()
	}
	return a.alter()
}

// draw returns a key and a value that the topic may get without breaking what the ledger goes by: nothing is deleted, and what is durable stays so.
func (a *altering) draw() (string, string) {
	rng := &a.rng
	keys := []string{"internal.segment.bytes", "segment.index.bytes", "index.interval.bytes", "flush.ms", "retention.ms", "retention.bytes", "compression.type", "flush.messages"}
	switch key := scenario.Pick(rng, keys...); key {
	case "internal.segment.bytes":
		return key, strconv.Itoa(scenario.Between(rng, 300, 3000))
	case "segment.index.bytes":
		return key, strconv.Itoa(scenario.Between(rng, 24, 1000))
	case "index.interval.bytes":
		return key, strconv.Itoa(scenario.Between(rng, 0, 900))
	case "flush.ms":
		return key, scenario.Pick(rng, "1", "50", "1000", "")
	case "compression.type":
		return key, scenario.Pick(rng, "producer", "uncompressed", "lz4", "zstd", "")
	case "flush.messages":
		if !a.c.topic.Durable() {
			return key, scenario.Pick(rng, "1", "1", "3", "1000")
		}
		return key, "1"
	default:
		return key, scenario.Pick(rng, "-1", "1000000000000000")
	}
}

func (a *altering) alter() kmsg.Request {
	req := alterTopic(a.c.topic.Name)
	of, named := &req.Resources[0], map[string]bool{}
	for range scenario.Between(&a.rng, 1, 3) {
		key, value := a.draw()
		if named[key] {
			continue
		}
		named[key] = true
		c := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		if c.Name, c.Value = key, &value; value == "" {
			c.Op, c.Value = kmsg.IncrementalAlterConfigOpDelete, nil
		}
		of.Configs = append(of.Configs, c)
	}
	return req
}

func (a *altering) grow() kmsg.Request {
	a.wanted = a.count + int32(a.rng.IntN(2))
	return requests.Version(3, requests.CreatePartitions(a.c.topic.Name, a.wanted, a.c.opt.TimeoutMs))
}

func (a *altering) describe() kmsg.Request {
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.SetVersion(4)
	req.Resources = append(req.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: a.c.topic.Name})
	return req
}

func (a *altering) Answered(_ kmsg.Request, resp kmsg.Response) {
	a.busy = false
	if r, ok := resp.(*kmsg.CreatePartitionsResponse); ok && !isUncertain(errcode.Code(r.Topics[0].ErrorCode)) {
		a.count = a.wanted
	}
}

func (a *altering) Deadline(now Time) (Time, bool) { return a.nextAt, a.nextAt > now && a.left > 0 }
