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

// A broker that is unregistered while it has directories to tell of tells them when it is
// registered again, at whichever moment that comes.
func TestDirectoriesAreToldAfterARegistration(t *testing.T) {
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
		v.apart[NodePair{gone, control}], v.apart[NodePair{control, gone}] = true, true // so that it takes a while
		v.run(200)
		clear(v.apart)
		v.run(10_000)
		a, _ := v.nodes[control].core.Committed.Topic("a")
		for i, p := range a.Partitions {
			if slices.Contains(p.Directories, image.DirUnassigned) {
				t.Fatalf("unregistered after %d ms: partition %d on %v lies in %v", after, i, p.Replicas, p.Directories)
			}
		}
	}
}

// A controller that is a broker, too, places nothing in a directory that its registration does not
// have: the replica would be in sync and offline. So it is when the process before had lost that
// directory.
func TestOwnReplicasLieInRegisteredDirectories(t *testing.T) {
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
		t.Fatal("the topic is not made")
	}
	for i, p := range a.Partitions {
		if dir := p.DirectoryOf(b.ID); !image.DirOnline(dir, b.LogDirs[:1]) {
			t.Errorf("partition %d has the ISR %v, and lies in %v of broker %d", i, p.Isr, dir, b.ID)
		}
	}
}
