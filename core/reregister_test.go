package core

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/image"
)

// votersOfTwoDirs starts three voters that have two log directories each.
func votersOfTwoDirs(t *testing.T) *voters {
	v := newVoters(t, 3)
	for i := range v.nodes {
		v.kill(i)
		n := v.nodes[i]
		n.dirs, n.log, n.synced, n.state, n.exists = 2, nil, 0, nil, false
	}
	for i := range v.nodes {
		v.start(i)
	}
	v.allReady()
	return v
}

// If a broker is unregistered before it has reported its directory assignments, it reports them after it registers
// again, regardless of the timing.
func TestDirectoriesAreReportedAfterReregistration(t *testing.T) {
	for after := int64(0); after < 30; after += 5 {
		v := votersOfTwoDirs(t)
		control := v.controller()
		v.createOf(control, "a", 2, 3)
		v.run(after)
		req := kmsg.NewPtrUnregisterBrokerRequest()
		gone := v.other(control)
		req.BrokerID = int32(gone)
		v.ask(control, req, func(*contract.Reply) {})
		for ms := 0; ms < 1000 && v.nodes[gone].core.lifecycle.Epoch != 0; ms++ {
			v.run(1)
		}
		v.apart[NodePair{gone, control}], v.apart[NodePair{control, gone}] = true, true // delays the new registration
		v.run(200)
		clear(v.apart)
		v.run(10_000)
		a, _ := v.nodes[control].core.Committed.Topic("a")
		for i, p := range a.Partitions {
			if slices.Contains(p.Directories, image.DirUnassigned) {
				t.Fatalf("unregistered after %d ms: partition %d on %v is in %v", after, i, p.Replicas, p.Directories)
			}
		}
	}
}

// A combined broker and controller must not place a replica in a directory that its registration lacks, because the
// replica would be both in sync and offline. This can happen if the previous process had lost that directory.
func TestOwnReplicasUseOnlyRegisteredDirectories(t *testing.T) {
	v := votersOfTwoDirs(t)
	control := v.controller()
	c := v.nodes[control].core
	b, _ := c.Committed.Broker(c.Self)
	v.write(control, &image.BrokerRegistrationChangeRecord{BrokerID: b.ID, BrokerEpoch: b.Epoch,
		LogDirs: b.LogDirs[:1]})
	v.createOf(control, "a", 4, 3)
	a, made := c.metadata.Working().Topic("a")
	for ms := 0; ms < 1000 && !made; ms++ {
		v.run(1)
		a, made = c.metadata.Working().Topic("a")
	}
	if !made {
		t.Fatal("the topic was not created")
	}
	for i, p := range a.Partitions {
		if dir := p.DirectoryOf(b.ID); !image.DirOnline(dir, b.LogDirs[:1]) {
			t.Errorf("partition %d has the ISR %v, and is in %v of broker %d", i, p.Isr, dir, b.ID)
		}
	}
}
