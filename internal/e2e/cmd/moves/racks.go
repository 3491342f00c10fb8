package moves

import (
	"context"
	"fmt"
	"io"
	"net"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/clientlib"
	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/testcluster"
)

const rackSelectorSetting = "replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector"

// consumers lists the clients under test. Each reads a topic of its own name.
var consumers = []string{"java", "librdkafka", "franz-go", "odradek"}

// testRackAwareFetch runs consumers in rack b. The partition leader is broker 1 in rack a, and the follower is broker 2
// in rack b. The consumers must read from broker 2, and switch to the leader when broker 2 falls behind or is killed.
func testRackAwareFetch(r *run) {
	fmt.Println("  kcat with librdkafka", librdkafkaVersion())
	interBrokerProxy := r.startProxy(brokers.FreeAddress())
	c := r.startCluster(layout{nodes: 2, voters: []int32{1}, extraSettings: func(n *node) []string {
		set := []string{rackSelectorSetting, "replica.lag.time.max.ms=3000", "inter.broker.listener.name=BETWEEN",
			"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,BETWEEN:PLAINTEXT"}
		clients := "PLAINTEXT://" + n.Clients + ",BETWEEN://"
		if n.id == 2 {
			return append(set, "broker.rack=b", "listeners="+clients+brokers.FreeAddress())
		}
		return append(set, "broker.rack=a", "advertised.listeners="+clients+interBrokerProxy.Addr().String(),
			"listeners="+clients+interBrokerProxy.target+",CONTROLLER://"+n.Controllers)
	}})
	var ledgers []*ledger
	for _, name := range consumers {
		c.create(name, [][]int32{{1, 2}})
		ledgers = append(ledgers, c.startLedger(name, 1))
	}
	for _, fault := range []struct {
		name string
		do   func()
	}{{"falls behind", interBrokerProxy.block}, {"dies", func() { c.kill(2) }}} {
		var readers []*rackReader
		for i, name := range consumers {
			c.awaitReplicas(name, 0, 1, 2)
			readers = append(readers, c.consume(name, ledgers[i]))
		}
		for _, k := range readers {
			k.expectReadsFrom(2)
		}
		fault.do()
		for _, k := range readers {
			c.awaitPartition(k.topic, 0, "loses broker 2", func(p clientlib.Partition) bool { return len(p.ISR) == 1 })
			k.expectReadsFrom(1)
			printPassed("%s reads from its rack alone, and from the leader when that replica %s: %d records, each once",
				k.topic,
				fault.name, k.read())
			k.end()
		}
		interBrokerProxy.unblock()
	}
}

// librdkafkaVersion returns the version of librdkafka that kcat uses.
func librdkafkaVersion() string {
	output, err := exec.Command("kcat", "-V").Output()
	m := regexp.MustCompile(`librdkafka (\d\S*)`).FindSubmatch(output)
	if err != nil || m == nil {
		fail("the librdkafka test needs kcat: apt-get install kcat")
	}
	version := string(m[1])
	if strings.HasPrefix(version, "1.") || strings.HasPrefix(version, "2.0.") {
		fail("librdkafka %s stays with a replica that has died: give kcat a newer one, such as conda-forge's, with "+
			"LD_LIBRARY_PATH", version)
	}
	return version
}

// rackReader is a consumer that prints the values of a ledger topic.
type rackReader struct {
	*ledger
	out *testcluster.Output
	end func()
}

func (c *cluster) consume(name string, l *ledger) *rackReader {
	at := c.node(1).Clients
	var k *command
	switch name {
	case "java":
		k = c.startCommand(c.java("org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server", at,
			"--topic", name,
			"--partition", "0", "--offset", "earliest", "--command-property", "client.rack=b"))
	case "librdkafka":
		k = c.startCommand(exec.Command("kcat", "-C", "-u", "-E", "-q", "-b", at, "-t", name, "-o", "beginning", "-X",
			"client.rack=b"))
	case "odradek":
		k = c.odradek("consume odradek --follow -X client.rack=b")
	default:
		out := new(testcluster.Output)
		// Use the client's default settings.
		client := must(kgo.NewClient(kgo.SeedBrokers(at), kgo.Rack("b"), kgo.ConsumeTopics(name)))
		c.addCleanup(client.Close)
		go func() {
			for f := (kgo.Fetches{}); !f.IsClientClosed(); f = client.PollFetches(context.Background()) {
				f.EachRecord(func(r *kgo.Record) { fmt.Fprintf(out, "%s\n", r.Value) })
			}
		}()
		return &rackReader{l, out, client.Close}
	}
	return &rackReader{l, &k.stdout, k.kill}
}

// read returns the number of records that the consumer has printed. It fails the scenario if they are out of order.
func (k *rackReader) read() (n int) {
	for line := range strings.Lines(logLines.ReplaceAllString(k.out.String(), "")) {
		if !strings.HasSuffix(line, "\n") {
			break
		}
		if strings.TrimSpace(line) != strconv.Itoa(n) {
			fail("%s prints %q where record %d should be", k.topic, line, n)
		}
		n++
	}
	return n
}

// catchUp waits until the consumer has read all acknowledged records, and some more.
func (k *rackReader) catchUp() {
	want := k.counts()[0] + 50
	k.c.await(k.topic+" catches up", func() string {
		if n := k.read(); n < want {
			return fmt.Sprintf("it has read %d of %d records", n, want)
		}
		return ""
	})
}

// expectReadsFrom checks that new records reach the consumer from the given broker only.
func (k *rackReader) expectReadsFrom(id int32) {
	k.catchUp()
	before := k.bytesOut()
	k.catchUp()
	for i, now := range k.bytesOut() {
		if served := now > before[i]; served != (int32(i+1) == id) {
			fail("%s should read from broker %d, and broker %d has given it %d bytes", k.topic, id, i+1, now-before[i])
		}
	}
}

// bytesOut returns the bytes of the topic that each broker has sent to consumers.
func (k *rackReader) bytesOut() (out []int64) {
	series := regexp.MustCompile(`bytesout_total\{topic="` + k.topic + `"\} (\S+)`)
	for _, n := range k.c.all {
		var bytes float64
		if n.Running() {
			_, page, err := n.Get(k.c.ctx, "/metrics/detail")
			m := series.FindStringSubmatch(page)
			if check(err); m == nil {
				fail("broker %d has no bytes-out metric for %s", n.id, k.topic)
			}
			bytes = must(strconv.ParseFloat(m[1], 64))
		}
		out = append(out, int64(bytes))
	}
	return out
}

// switchableProxy is a TCP proxy that can block and unblock all traffic.
type switchableProxy struct {
	net.Listener
	target string

	mu     sync.Mutex
	closed bool
	conns  []net.Conn
}

func (r *run) startProxy(to string) *switchableProxy {
	g := &switchableProxy{Listener: must(net.Listen("tcp", "127.0.0.1:0")), target: to}
	r.addCleanup(func() { g.Close(); g.block() })
	go func() {
		for {
			conn, err := g.Accept()
			if err != nil {
				return
			}
			g.forward(conn)
		}
	}()
	return g
}

func (g *switchableProxy) forward(clientConn net.Conn) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		clientConn.Close()
		return
	}
	serverConn, err := net.Dial("tcp", g.target)
	if err != nil {
		clientConn.Close()
		return
	}
	g.conns = append(g.conns, clientConn, serverConn)
	for _, pair := range [][2]net.Conn{{clientConn, serverConn}, {serverConn, clientConn}} {
		go func() {
			_, _ = io.Copy(pair[0], pair[1]) // an error only ends this connection
			pair[0].Close()
		}()
	}
}

func (g *switchableProxy) block() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, conn := range g.conns {
		conn.Close()
	}
	g.closed, g.conns = true, nil
}

func (g *switchableProxy) unblock() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.closed = false
}
