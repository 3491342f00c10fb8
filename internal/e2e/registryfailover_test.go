package e2e

import (
	"context"
	"flag"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"odradek/clientlib"
	"odradek/internal/testkit/testcluster"
)

var registryKills = flag.Int("registry-kills", 1, "how often TestRegistryFailover kills the schemas topic's leader")

// registrations are the acknowledged writes of TestRegistryFailover.
type registrations struct {
	mu     sync.Mutex
	byID   map[int]string
	byNode [3]int
}

// write registers distinct schemas through one node, and reads each through the next node.
func (r *registrations) write(ctx context.Context, t *testing.T, registries []*sr.Client, writer int) {
	for n := 0; ctx.Err() == nil; {
		text := fmt.Sprintf(`{"type":"int","writer":%d,"n":%d}`, writer, n)
		id, err := registries[writer%3].RegisterSchema(ctx, fmt.Sprint("subject", n%5), sr.Schema{Schema: text}, -1, -1)
		if err == nil {
			n++
			r.mu.Lock()
			if other, taken := r.byID[id]; taken {
				t.Errorf("ID %d was assigned to %s and to %s", id, other, text)
			}
			r.byID[id] = text
			r.byNode[writer%3]++
			r.mu.Unlock()
			_, err = registries[(writer+1)%3].SchemaByID(ctx, id)
		}
		if err != nil && !retriable(err) {
			t.Errorf("%s: %v", text, err)
			return
		}
		time.Sleep(20 * time.Millisecond) // paces the load
	}
}

// awaitProgress waits for more acknowledgements through each running node.
func (r *registrations) awaitProgress(t *testing.T, nodes testcluster.Cluster) {
	counts := func() [3]int {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.byNode
	}
	for i, before := range counts() {
		until(t, fmt.Sprintf("node %d acknowledges writes", i+1), func() bool {
			return !nodes[i].Running() || counts()[i] >= before+10
		})
	}
}

func TestRegistryFailover(t *testing.T) {
	t.Parallel()
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	nodes, err := testcluster.Processes(path, testcluster.Config{Nodes: 3, Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	var registries []*sr.Client
	for _, n := range nodes {
		address := freeAddress(t)
		n.Flags = []string{"--set", "schema.registry.listener=" + address}
		registries = append(registries, franzRegistry(t, "http://"+address))
	}
	defer nodes.Kill()
	if err := nodes.Start(t.Context(), 2*time.Minute); err != nil {
		t.Fatal(err)
	}
	acknowledged := registrations{byID: map[int]string{}}
	var writers sync.WaitGroup
	ctx, stop := context.WithCancel(t.Context())
	defer writers.Wait()
	defer stop()
	for writer := range 6 {
		writers.Go(func() { acknowledged.write(ctx, t, registries, writer) })
	}
	acknowledged.awaitProgress(t, nodes)
	for range *registryKills {
		leader := nodes[schemasLeader(t, nodes[0].Clients)-1]
		_ = leader.Kill()
		acknowledged.awaitProgress(t, nodes)
		if err := leader.Start(); err != nil {
			t.Fatal(err)
		}
		acknowledged.awaitProgress(t, nodes)
	}
	stop()
	writers.Wait()
	for _, registry := range registries {
		acknowledged.verify(t, registry)
	}
	t.Logf("%d registrations with distinct IDs, %v by node, %d leaders killed", len(acknowledged.byID),
		acknowledged.byNode, *registryKills)
}

// schemasLeader waits until all replicas are in sync, and returns the leader.
func schemasLeader(t *testing.T, bootstrap string) int32 {
	kafka, err := clientlib.New(clientlib.Config{Bootstrap: bootstrap})
	if err != nil {
		t.Fatal(err)
	}
	defer kafka.Close()
	var topics []clientlib.Topic
	until(t, "_schemas has three in-sync replicas", func() bool {
		topics, err = kafka.Admin().Topics(t.Context(), "_schemas")
		return err == nil && len(topics[0].Partitions[0].ISR) == 3 && topics[0].Partitions[0].Leader > 0
	})
	return topics[0].Partitions[0].Leader
}

// verify checks that a node has each acknowledged schema exactly once, and that versions have no gaps.
func (r *registrations) verify(t *testing.T, registry *sr.Client) {
	var all []sr.SubjectSchema
	until(t, "the node lists its schemas", func() bool {
		var err error
		all, err = registry.AllSchemas(t.Context())
		return err == nil
	})
	stored, texts, versions := map[int]string{}, map[string]bool{}, map[string]int{}
	for _, s := range all {
		if versions[s.Subject]++; stored[s.ID] != "" || texts[s.Schema.Schema] || s.Version != versions[s.Subject] {
			t.Errorf("duplicate or gap at %+v", s)
		}
		stored[s.ID], texts[s.Schema.Schema] = s.Schema.Schema, true
	}
	for id, text := range r.byID {
		if stored[id] != text {
			t.Errorf("ID %d was acknowledged for %s, but is now %q", id, text, stored[id])
		}
	}
}
