package runtime

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/disk/segment"
	"odradek/disk/vfs"
	"odradek/internal/base/freeport"
)

// nodes are several nodes of one cluster in this process: all are brokers and voters, each with a disk of its own and real sockets.
type nodes struct {
	formsWithMajority bool // the first start does not wait for all voters

	t       *testing.T
	disks   []*powerDisk
	logs    []*logLines
	ports   []int // of the controllers
	brokers []int // ports of the brokers
	all     []*Node
	voters  int            // how many of them are controllers, the first ones; the others are brokers alone
	cluster map[int]string // ids of nodes that are of another cluster
	more    map[int]string // a setting more of single nodes

	ahead map[int]time.Duration // the errors of wall clocks

	starting chan func() string // takes what tells for what a node waits; nil: nobody asks
}

func newNodes(t *testing.T, n int) *nodes {
	c := &nodes{t: t, all: make([]*Node, n), voters: n}
	ports, err := freeport.Ports(2 * n)
	if err != nil {
		t.Fatal(err)
	}
	c.ports, c.brokers = ports[:n], ports[n:]
	for range n {
		c.disks, c.logs = append(c.disks, newPowerDisk()), append(c.logs, new(logLines))
	}
	t.Cleanup(func() {
		for _, n := range c.all {
			if n != nil {
				n.Kill()
			}
		}
		if t.Failed() {
			for i, l := range c.logs {
				t.Logf("node %d:\n%s", i+1, strings.Join(l.with(""), ""))
			}
		}
	})
	return c
}

// start starts the ith node, from 0 on, and returns when it serves.
func (c *nodes) start(i int) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	return c.startWithin(ctx, i)
}

func (c *nodes) startWithin(ctx context.Context, i int) error {
	var voters []string
	for j, port := range c.ports[:c.voters] {
		voters = append(voters, fmt.Sprintf("%d@127.0.0.1:%d", j+1, port))
	}
	roles, listeners := "broker", fmt.Sprintf("PLAINTEXT://127.0.0.1:%d", c.brokers[i])
	if i < c.voters {
		roles, listeners = "broker,controller", fmt.Sprintf("%s,CONTROLLER://127.0.0.1:%d", listeners, c.ports[i])
	}
	cluster := "4L6g3nShT-eMCtK--X86sw"
	if other, ok := c.cluster[i]; ok {
		cluster = other
	}
	o := Options{ClusterID: cluster, FS: []vfs.FS{c.disks[i].mount()}, Paths: []string{fmt.Sprintf("/disk/%d", i+1)}, Log: slog.New(slog.NewTextHandler(c.logs[i], nil)),
		Index: segment.Options{IndexBytes: 1 << 16}}
	for _, kv := range []string{fmt.Sprintf("node.id=%d", i+1), "process.roles=" + roles, "listeners=" + listeners, "controller.listener.names=CONTROLLER",
		"controller.quorum.voters=" + strings.Join(voters, ","), "controller.quorum.election.timeout.ms=300", "controller.quorum.fetch.timeout.ms=600", "broker.session.timeout.ms=1500",
		"broker.heartbeat.interval.ms=300", "log.index.size.max.bytes=65536", c.more[i]} {
		if key, value, ok := strings.Cut(kv, "="); ok {
			o.Config = append(o.Config, contract.KeyValue{Key: key, Value: value})
		}
	}
	o.Surroundings.Ahead, o.Quorum.AcceptsLoss = c.ahead[i], c.formsWithMajority
	if c.starting != nil {
		o.Starting = func(waits func() string) { c.starting <- waits }
	}
	var err error
	c.all[i], err = Start(ctx, o)
	return err
}

func (c *nodes) startAll(which ...int) {
	c.t.Helper()
	var wait sync.WaitGroup
	errs := make([]error, len(c.all))
	for _, i := range which {
		wait.Go(func() { errs[i] = c.start(i) })
	}
	wait.Wait()
	for i, err := range errs {
		if err != nil {
			c.t.Fatalf("node %d: %v", i+1, err)
		}
	}
}

// kill ends a node as a loss of power would: what no sync has covered is lost in part.
func (c *nodes) kill(i int) {
	c.all[i].Kill()
	c.all[i] = nil
	c.disks[i].restore(rand.New(rand.NewPCG(1, uint64(i))).IntN)
}

// at connects to the listener of a name.
func (c *nodes) at(i int, listener string) *client {
	c.t.Helper()
	for _, e := range c.all[i].Endpoints() {
		if e.Listener == listener {
			nc, err := net.Dial("tcp", e.Addr.String())
			if err != nil {
				c.t.Fatal(err)
			}
			c.t.Cleanup(func() { nc.Close() })
			_ = nc.SetDeadline(time.Now().Add(30 * time.Second))
			return &client{nc: nc}
		}
	}
	c.t.Fatalf("node %d has no listener %s", i+1, listener)
	return nil
}

// quorum asks a broker for the quorum: who leads, in which epoch.
func (c *nodes) quorum(i int) (leader, epoch int32, err error) {
	resp, err := c.at(i, "PLAINTEXT").ask(describeQuorum("__cluster_metadata"))
	if err != nil {
		return -1, -1, err
	}
	r := resp.(*kmsg.DescribeQuorumResponse)
	if r.ErrorCode != 0 {
		return -1, -1, fmt.Errorf("DescribeQuorum is answered %v", errcode.Code(r.ErrorCode))
	}
	p := &r.Topics[0].Partitions[0]
	if len(p.CurrentVoters) != len(c.ports) || len(r.Nodes) != len(c.ports) {
		c.t.Fatalf("%d voters of %d: %+v", len(p.CurrentVoters), len(c.ports), r)
	}
	return p.LeaderID, p.LeaderEpoch, nil
}

// sees reports whether a broker's Metadata has a topic.
func (c *nodes) sees(i int, topic string) bool {
	req := kmsg.NewPtrMetadataRequest()
	req.Version = 12
	resp, err := c.at(i, "PLAINTEXT").ask(req)
	if err != nil {
		c.t.Fatal(err)
	}
	return slices.ContainsFunc(resp.(*kmsg.MetadataResponse).Topics, func(t kmsg.MetadataResponseTopic) bool { return t.Topic != nil && *t.Topic == topic })
}

// operatorsSee waits until all nodes show the same leader, and their connections to it. Under load another one may be elected at any time.
func (c *nodes) operatorsSee() {
	c.t.Helper()
	eventually(c.t, "leader that every node shows", func() bool {
		first, err := c.all[0].Inspect(context.Background())
		if err != nil {
			c.t.Fatal(err)
		}
		return !slices.ContainsFunc(c.all, func(n *Node) bool { return !c.shows(n, first.Quorum.Leader) })
	})
}

// shows reports whether a node says of the quorum and of its connections what is true if leader leads.
func (c *nodes) shows(n *Node, leader record.NodeID) bool {
	c.t.Helper()
	look, err := n.Inspect(context.Background())
	if err != nil {
		c.t.Fatal(err)
	}
	self := record.NodeID(slices.Index(c.all, n) + 1)
	up := self == leader
	for _, p := range n.Peers() {
		if p.Node == self {
			c.t.Errorf("node %d has a connection to itself: %+v", self, p)
		}
		up = up || p.Node == leader && p.Lane == contract.LaneQuorum && p.Up
	}
	q := look.Quorum
	return up && q.Leader == leader && q.Active == (self == leader) && !q.Observer && (q.Role == quorum.Leader) == q.Active
}

// TestThreeNodes: a leader is elected, a topic made at any of them is seen by all, another one leads when it dies, and it comes back.
func TestThreeNodes(t *testing.T) {
	c := newNodes(t, 3)
	c.startAll(0, 1, 2)
	leader, epoch, err := c.quorum(0)
	if err != nil {
		t.Fatal(err)
	}
	for i := range 3 {
		if l, e, err := c.quorum(i); l != leader || e != epoch || err != nil {
			t.Errorf("node %d says that %d leads in epoch %d, node 1 that %d does in %d: %v", i+1, l, e, leader, epoch, err)
		}
		topic := fmt.Sprintf("of-%d", i+1)
		if err := c.at(i, "PLAINTEXT").createTopic(topic, 3); err != nil {
			t.Fatal(err)
		}
		for j := range 3 {
			eventually(t, fmt.Sprintf("%s at node %d", topic, j+1), func() bool { return c.sees(j, topic) })
		}
	}
	dead := int(leader - 1)
	c.kill(dead)
	alive := (dead + 1) % 3
	var next, later int32
	eventually(t, "another leader", func() bool {
		next, later, err = c.quorum(alive)
		return err == nil && next != leader
	})
	if later <= epoch {
		t.Errorf("node %d leads in epoch %d, node %d did in %d", next, later, leader, epoch)
	}
	if err := c.at(alive, "PLAINTEXT").createTopic("after", 2); err != nil {
		t.Fatal(err)
	}
	eventually(t, "topic at the third node", func() bool { return c.sees((dead+2)%3, "after") })
	if err := c.start(dead); err != nil {
		t.Fatal(err)
	}
	eventually(t, "topic at the node that came back", func() bool { return c.sees(dead, "after") })
	c.operatorsSee()
	var wait sync.WaitGroup
	for i := range 3 {
		wait.Go(func() { stop(t, c.all[i]) })
	}
	wait.Wait()
	clear(c.all)
}

// TestSilentVoter: two of three voters serve whatever stands where the third one should be.
func TestSilentVoter(t *testing.T) {
	for name, serve := range map[string]func(net.Conn){ // any order: each on its own
		"silent": func(conn net.Conn) { _, _ = conn.Read(make([]byte, 1)); time.Sleep(time.Second) },
		"nonsense": func(conn net.Conn) {
			_, _ = conn.Write([]byte("SSH-2.0-OpenSSH_9.6\r\n"))
			time.Sleep(100 * time.Millisecond)
		},
		"zeros": func(conn net.Conn) { _, _ = conn.Write(make([]byte, 1<<16)) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newNodes(t, 3)
			l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", c.ports[2]))
			for range 5 { // somebody may have taken the port
				if err == nil {
					break
				}
				c = newNodes(t, 3)
				l, err = net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", c.ports[2]))
			}
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { l.Close() })
			go func() {
				for {
					conn, err := l.Accept()
					if err != nil {
						return
					}
					go func() {
						defer conn.Close()
						serve(conn)
					}()
				}
			}()
			c.formsWithMajority = true
			c.startAll(0, 1)
			if leader, _, err := c.quorum(0); err != nil || leader > 2 {
				t.Errorf("leader %d: %v", leader, err)
			}
			if err := c.at(1, "PLAINTEXT").createTopic("t", 1); err != nil {
				t.Error(err)
			}
			for i := range 2 {
				if lines := c.logs[i].with("node not reached"); len(lines) > 10 {
					t.Errorf("%d lines about a voter that is not there", len(lines))
				}
			}
		})
	}
}

// controllersAnswer asks each controller who the controllers are (KIP-919) and what it knows of the quorum: only the leader does.
func (c *nodes) controllersAnswer(leader int32) {
	c.t.Helper()
	ask := func(i int, listener string, req kmsg.Request) kmsg.Response {
		resp, err := c.at(i, listener).ask(req)
		if err != nil {
			c.t.Fatal(err)
		}
		return resp
	}
	for i := range c.all {
		cluster := kmsg.NewPtrDescribeClusterRequest()
		cluster.Version, cluster.EndpointType = 1, 2
		r := ask(i, "CONTROLLER", cluster).(*kmsg.DescribeClusterResponse)
		if r.ErrorCode != 0 || r.ControllerID != leader || len(r.Brokers) != len(c.ports) || int(r.Brokers[i].Port) != c.ports[i] {
			c.t.Errorf("node %d says of the controllers: %+v", i+1, r)
		}
		if r := ask(i, "PLAINTEXT", cluster).(*kmsg.DescribeClusterResponse); errcode.Code(r.ErrorCode) != errcode.MismatchedEndpointType {
			c.t.Errorf("a broker's listener tells of controllers: %+v", r)
		}
		cluster.EndpointType = 1
		if r := ask(i, "CONTROLLER", cluster).(*kmsg.DescribeClusterResponse); errcode.Code(r.ErrorCode) != errcode.MismatchedEndpointType {
			c.t.Errorf("a controller's listener tells of brokers: %+v", r)
		}
		quorum := describeQuorum("__cluster_metadata")
		want := errcode.NotLeaderOrFollower
		if int(leader) == i+1 {
			want = errcode.None
		}
		if r := ask(i, "CONTROLLER", quorum).(*kmsg.DescribeQuorumResponse); errcode.Code(r.ErrorCode) != want {
			c.t.Errorf("controller %d, %d leads: %+v", i+1, leader, r)
		}
		if r := ask(i, "CONTROLLER", describeQuorum("t")).(*kmsg.DescribeQuorumResponse); errcode.Code(r.Topics[0].Partitions[0].ErrorCode) != errcode.UnknownTopicOrPartition {
			c.t.Errorf("the quorum of a topic: %+v", r)
		}
	}
}

func describeQuorum(topic string) *kmsg.DescribeQuorumRequest {
	req := kmsg.NewPtrDescribeQuorumRequest()
	req.Version = 2
	req.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: topic, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	return req
}

// TestControllerListener: it serves the controller's keys and no others, whatever comes there costs its connection only, and limits for clients do not stop it.
func TestControllerListener(t *testing.T) {
	c := newNodes(t, 2)
	c.startAll(0, 1)
	leader, epoch, err := c.quorum(0)
	if err != nil {
		t.Fatal(err)
	}
	versions := kmsg.NewPtrApiVersionsRequest()
	versions.Version, versions.ClientSoftwareName, versions.ClientSoftwareVersion = 3, "a", "1"
	resp, err := c.at(0, "CONTROLLER").ask(versions)
	if err != nil {
		t.Fatal(err)
	}
	offered := map[int16]bool{}
	for _, k := range resp.(*kmsg.ApiVersionsResponse).ApiKeys {
		offered[k.ApiKey] = true
	}
	if !offered[int16(api.Vote)] || !offered[int16(api.BrokerHeartbeat)] || offered[int16(api.Produce)] || offered[int16(api.Metadata)] {
		t.Errorf("the controller's listener offers %v", offered)
	}
	c.controllersAnswer(leader)
	for name, b := range map[string][]byte{ // any order: each on its own
		"HTTP": []byte("GET / HTTP/1.1\r\n\r\n"), "TLS": {0x16, 3, 1, 0, 200, 1, 0, 0, 196, 3, 3}, "negative": {0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0},
		"a vote cut off": {0, 0, 0, 12, 0, 52, 0, 2, 0, 0, 0, 1, 0, 1, 'a', 0},
	} {
		bad := c.at(0, "CONTROLLER")
		if _, err := bad.nc.Write(b); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		bad.closes(t)
	}
	for _, req := range []kmsg.Request{kmsg.NewPtrMetadataRequest(), produceOf("t", 0, 1, batchOf("x"))} {
		bad := c.at(0, "CONTROLLER")
		if err := bad.send(req); err != nil {
			t.Fatal(err)
		}
		bad.closes(t)
	}
	vote := kmsg.NewPtrVoteRequest()
	clients := c.at(0, "PLAINTEXT")
	if err := clients.send(vote); err != nil {
		t.Fatal(err)
	}
	clients.closes(t)
	if _, now, err := c.quorum(1); err != nil || now != epoch {
		t.Errorf("epoch %d, was %d: %v", now, epoch, err)
	}
}

// TestOneController: other brokers join a cluster with one controller.
func TestOneController(t *testing.T) {
	c := newNodes(t, 2)
	c.voters = 1
	c.startAll(0, 1)
	for _, n := range c.all {
		for id := range record.NodeID(2) {
			eventually(t, "each broker knows the other", func() bool {
				b, ok := n.Image().Broker(id + 1)
				return ok && !b.Fenced
			})
		}
	}
}

// TestObserversHaveDirectories: who asks for the quorum learns in which directory of a broker its
// log lies, as kafka-metadata-quorum shows it.
func TestObserversHaveDirectories(t *testing.T) {
	c := newNodes(t, 2)
	c.voters = 1
	c.startAll(0, 1)
	eventually(t, "observer", func() bool {
		resp, err := c.at(0, "PLAINTEXT").ask(describeQuorum("__cluster_metadata"))
		if err != nil {
			t.Fatal(err)
		}
		p := &resp.(*kmsg.DescribeQuorumResponse).Topics[0].Partitions[0]
		want := c.all[1].dirs[0].props.DirectoryID
		if len(p.Observers) == 1 && (record.UUID(p.Observers[0].ReplicaDirectoryID) != want ||
			p.CurrentVoters[0].ReplicaDirectoryID != [16]byte{}) {
			t.Fatalf("%+v", p)
		}
		return len(p.Observers) == 1
	})
}

// TestMadeByUse: what a broker says of topics that are made by their use counts before what the
// controller says.
func TestMadeByUse(t *testing.T) {
	c := newNodes(t, 3)
	c.voters, c.more = 1, map[int]string{0: "num.partitions=2", 1: "num.partitions=4"}
	c.startAll(0, 1, 2)
	for i, want := range []int{2, 4, 2} {
		req, topic, name := kmsg.NewPtrMetadataRequest(), kmsg.NewMetadataRequestTopic(), fmt.Sprintf("used-at-%d", i+1)
		topic.Topic = &name
		req.Version, req.AllowAutoTopicCreation, req.Topics = 12, true, append(req.Topics, topic)
		eventually(t, "topic "+name, func() bool {
			resp, err := c.at(i, "PLAINTEXT").ask(req)
			if err != nil {
				t.Fatal(err)
			}
			made := resp.(*kmsg.MetadataResponse).Topics[0]
			if made.ErrorCode == 0 && len(made.Partitions) != want {
				t.Fatalf("%s has %d partitions, want %d", name, len(made.Partitions), want)
			}
			return made.ErrorCode == 0
		})
	}
}

// TestCannotJoin: a node that cannot take part in its cluster says why, and names both values.
func TestCannotJoin(t *testing.T) {
	const other = "MkU3OEVBNTcwNTJENDM2Qg"
	for _, voters := range []int{2, 3} { // the third one is a broker alone, or a controller, too
		c := newNodes(t, 3)
		c.voters, c.cluster = voters, map[int]string{2: other}
		c.formsWithMajority = voters == 3
		c.startAll(0, 1)
		c.formsWithMajority = false
		ctx, cancel := context.WithCancel(context.Background())
		done := make(chan error, 1)
		go func() { done <- c.startWithin(ctx, 2) }()
		eventually(t, "word of the other cluster", func() bool { return len(c.logs[2].with("cannot-join")) > 0 })
		cancel()
		if err := <-done; err == nil {
			t.Errorf("%d controllers: it joined another cluster", voters)
		}
		if said := c.logs[2].with("cannot-join"); len(said) != 1 || !strings.Contains(said[0], other) || !strings.Contains(said[0], "4L6g3nShT-eMCtK--X86sw") {
			t.Errorf("%d controllers: it says %q", voters, said)
		}
	}
}

// TestQuorumLost: who asks a node whether all is well hears that no controller leads, and hears no more of it when one does.
func TestQuorumLost(t *testing.T) {
	c := newNodes(t, 3)
	c.startAll(0, 1, 2)
	if list := c.all[0].Troubles(); len(list) > 0 {
		t.Fatalf("three nodes serve, and one says %q", list)
	}
	c.kill(1)
	c.kill(2)
	eventually(t, "word of the lost quorum", func() bool {
		return slices.ContainsFunc(c.all[0].Troubles(), func(s string) bool { return strings.Contains(s, "there is no controller: a majority") })
	})
	c.startAll(1)
	eventually(t, "end of the trouble", func() bool { return len(c.all[0].Troubles()) == 0 })
}

// TestWaitsForOthers: the first of three nodes says which controllers it waits for.
func TestWaitsForOthers(t *testing.T) {
	c := newNodes(t, 3)
	c.starting = make(chan func() string, 1)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- c.startWithin(ctx, 0) }()
	waits := <-c.starting
	eventually(t, "word of the others", func() bool {
		return waits() == "the node is starting: waiting for a majority of the controllers; controllers 2 and 3 do "+
			"not respond; a new cluster needs all of its controllers"
	})
	cancel()
	if err := <-done; err == nil {
		t.Error("it serves alone")
	}
}
