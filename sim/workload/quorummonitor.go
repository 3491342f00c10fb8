package workload

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/base/prng"
	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// quorumMonitor describes the metadata quorum when a replica has just reported a lower offset than before. The
// replica's next fetch ends that state, so a request at a random time seldom sees it.
type quorumMonitor struct {
	Defaults
	w             *Driver
	rng           prng.Source
	started, open int // requests
}

// QuorumMonitor returns the workload.
func QuorumMonitor(w *Driver) Workload { return &quorumMonitor{w: w} }

func (m *quorumMonitor) Start() {
	m.rng = scenario.Source(m.w.Opt.Seed, scenario.ForProvokedRace+2)
	m.w.OnProgressFell = m.describe
}

func (m *quorumMonitor) describe(leader *cluster.Node) {
	m.started++
	m.open++
	m.w.LaunchScript(&m.rng, fmt.Sprint("monitor", m.started), func(s *Script) {
		// The oracles check the response.
		s.Call(proto.Broker(int32(leader.Self())), &kmsg.DescribeQuorumRequest{
			Topics: []kmsg.DescribeQuorumRequestTopic{{Topic: stream.MetadataName,
				Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}})
		m.open--
	})
}

func (m *quorumMonitor) Pending() string {
	if m.open > 0 {
		return "a monitor waits for DescribeQuorum"
	}
	return ""
}
