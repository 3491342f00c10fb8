package e2e

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/checks/need"
	"odradek/internal/testcluster"
)

// Members of consumer groups are processes of their own, so that they can be killed and held up. Each takes BROKERS TOPIC GROUP and options, commits what it has processed, and prints a line for
// each thing that it does:
//
//	read PARTITION OFFSET         a record was processed
//	try PARTITION OFFSET          a commit of this offset is about to be sent
//	committed PARTITION OFFSET    it was acknowledged
//	refused PARTITION OFFSET      it was not: the group goes on without this member
//	assigned COUNT, revoked COUNT partitions, where the test asks for it

// groupSession is the session of each member. It passes while a test waits for a killed one to be missed.
const groupSession = 3 * time.Second

// goMembers are the clients that are Go modules: the test's own binary runs as one of them.
var goMembers = map[string]func(brokers []string, topic, group string, options []string) error{"franz-go": franzMember, "sarama": saramaMember, "kafka-go": kafkaGoMember, "ours": ownMember}

func TestMain(m *testing.M) {
	if client := os.Getenv("INTEROP_MEMBER"); client != "" {
		err := goMembers[client](strings.Split(os.Args[1], ","), os.Args[2], os.Args[3], os.Args[4:])
		fmt.Fprintln(os.Stderr, client, "ended:", err)
		os.Exit(1)
	}
	status := m.Run()
	_ = os.RemoveAll(javaClasses.dir)
	os.Exit(status)
}

var sayings sync.Mutex

func say(what string, partition int32, offset int64) {
	sayings.Lock()
	defer sayings.Unlock()
	fmt.Println(what, partition, offset)
}

// makeMember returns the program of a client, or skips the test.
func makeMember(t *testing.T, client string) *program {
	t.Helper()
	switch client {
	case "java":
		return javaProgram(t, "JavaMember")
	case "kafka-python", "aiokafka", "confluent-kafka":
		return &program{args: []string{tool(t, "client-tools", "python"), "clients/members.py", client}}
	case "kafkajs":
		return &program{args: []string{"node", "clients/member.js"}, env: []string{"NODE_PATH=" + tool(t, "client-tools", "js")}}
	case "kcat":
		need.Tool(t, "kcat")
		return &program{args: []string{"kcat"}}
	}
	if goMembers[client] == nil {
		t.Skipf("%s needs cgo", client)
	}
	return &program{args: []string{os.Args[0]}, env: []string{"INTEROP_MEMBER=" + client}}
}

// membership judges what all members of a group say.
type membership struct {
	t       *testing.T
	brokers []string
	topic   string
	group   string
	program map[string]*program // by client

	mu        sync.Mutex
	members   []*member
	read      map[int32]map[int64]bool
	ahead     map[int32]arrival // by partition, the last record that nobody had read before
	rest      time.Duration     // the longest time from one such record to the next
	committed map[int32]int64   // the highest that was acknowledged
	by        map[int32]*member // and to whom
	tried     map[int32]map[int64]bool
	begun     []beginning
	wrong     []string
	below     map[beginning]string // what is wrong unless the member finds that the group went on without it
}

// arrival is a record that was read, and when.
type arrival struct {
	offset int64
	at     time.Time
}

// beginning is a place from which a member began to read a partition, and not where it had read before.
type beginning struct {
	by        string
	partition int32
	offset    int64
}

// member is one process.
type member struct {
	client string
	name   string
	cmd    *exec.Cmd
	said   testcluster.Output
	last   map[int32]int64         // by partition, what it read last
	heard  map[int32]time.Time     // when that was
	rest   map[int32]time.Duration // the longest time from one record to the next
	count  int
	slept  bool     // it may process first what it had fetched before; its commits of that are refused
	events []string // assigned, revoked
	ended  chan struct{}
}

func newMembership(t *testing.T, brokers []string, topic, group string) *membership {
	g := &membership{t: t, brokers: brokers, topic: topic, group: group, program: map[string]*program{}, read: map[int32]map[int64]bool{}, ahead: map[int32]arrival{}, committed: map[int32]int64{}, by: map[int32]*member{}, tried: map[int32]map[int64]bool{}, below: map[beginning]string{}}
	t.Cleanup(func() {
		for _, m := range g.members {
			m.kill()
			if t.Failed() {
				t.Logf("%s: read %d, %v\n%s", m.name, m.count, m.events, tail(m.said.String(), 1500))
			}
		}
	})
	return g
}

// join starts a member.
func (g *membership) join(client string, options ...string) *member {
	g.t.Helper()
	m := &member{client: client, name: fmt.Sprintf("%s %d", client, len(g.members)+1), last: map[int32]int64{}, heard: map[int32]time.Time{}, rest: map[int32]time.Duration{}, ended: make(chan struct{})}
	if g.program[client] == nil {
		g.program[client] = makeMember(g.t, client)
	}
	args := append([]string{strings.Join(g.brokers, ","), g.topic, g.group}, options...)
	if client == "kcat" {
		args = []string{"-b", strings.Join(g.brokers, ","), "-G", g.group, "-u", "-q", "-f", "read %p %o\n", "-X", "auto.offset.reset=earliest", "-X", "auto.commit.interval.ms=100",
			"-X", fmt.Sprintf("session.timeout.ms=%d", groupSession.Milliseconds()), "-X", "heartbeat.interval.ms=300", g.topic}
	}
	m.cmd = g.program[client].command(g.t, args...)
	m.cmd.Stderr = &m.said
	out, err := m.cmd.StdoutPipe()
	if err == nil {
		err = m.cmd.Start()
	}
	if err != nil {
		g.t.Fatal(err)
	}
	g.members = append(g.members, m)
	go func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			g.take(m, lines.Text())
		}
		_ = m.cmd.Wait()
		close(m.ended)
	}()
	return m
}

// take judges a line at once where that can be done: no member may begin below what was acknowledged before.
func (g *membership) take(m *member, line string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	var what string
	var p int32
	var at int64
	if n, _ := fmt.Sscan(line, &what, &p, &at); n < 3 {
		m.events = append(m.events, line)
		return
	}
	switch what {
	case "read":
		if last, ok := m.last[p]; !ok || at != last+1 {
			g.begun = append(g.begun, beginning{m.name, p, at})
			if at < g.committed[p] && !g.committedLate(m, p, at) && !m.slept {
				g.below[beginning{m.name, p, at}] = fmt.Sprintf("%s reads partition %d from %d on, and %d was committed", m.name, p, at, g.committed[p])
			}
		}
		now := time.Now()
		if was, ok := m.heard[p]; ok {
			m.rest[p] = max(m.rest[p], now.Sub(was))
		}
		m.last[p], m.heard[p] = at, now
		if was, ok := g.ahead[p]; !ok || at > was.offset {
			if ok {
				g.rest = max(g.rest, now.Sub(was.at))
			}
			g.ahead[p] = arrival{at, now}
		}
		m.count++
		put(g.read, p, at)
	case "try":
		put(g.tried, p, at)
	case "refused":
		for b := range g.below { // any order: each by itself
			if b.by == m.name {
				delete(g.below, b)
			}
		}
	case "committed":
		for b, w := range g.below { // any order: each by itself
			if b.by == m.name && b.partition == p {
				g.wrong = append(g.wrong, w)
				delete(g.below, b)
			}
		}
		if at > g.committed[p] {
			g.committed[p], g.by[p] = at, m
		}
	}
}

// committedLate tells whether the last commit may have come after m fetched its offset. kafka-go
// commits the record that it has in hand in the next generation, whoever has the partition then.
// Apache Kafka takes that commit too.
func (g *membership) committedLate(m *member, p int32, at int64) bool {
	by := g.by[p]
	return by.client == "kafka-go" && (by == m || at == g.committed[p]-1)
}

func put(m map[int32]map[int64]bool, p int32, at int64) {
	if m[p] == nil {
		m[p] = map[int64]bool{}
	}
	m[p][at] = true
}

func (m *member) kill() {
	_ = m.cmd.Process.Kill()
	<-m.ended
}

// sleeps stops a member until it is sent SIGCONT.
func (g *membership) sleeps(m *member) {
	g.mu.Lock()
	m.slept = true
	g.mu.Unlock()
	m.signal(syscall.SIGSTOP)
}

func (m *member) signal(s syscall.Signal) { _ = m.cmd.Process.Signal(s) }

// until waits for a state of the group.
func (g *membership) until(what string, reached func() bool) {
	g.t.Helper()
	for late := time.Now().Add(time.Minute); ; time.Sleep(5 * time.Millisecond) {
		g.mu.Lock()
		ok := reached()
		g.mu.Unlock()
		if ok {
			return
		}
		if time.Now().After(late) {
			g.t.Fatalf("after a minute it is not so that %s", what)
		}
	}
}

// reads waits until each of the members reads.
func (g *membership) reads(members ...*member) {
	g.t.Helper()
	g.mu.Lock()
	var before []int
	for _, m := range members {
		before = append(before, m.count)
	}
	g.mu.Unlock()
	for i, m := range members {
		g.until(m.name+" reads", func() bool { return m.count > before[i] })
	}
}

// restsAnew begins to measure anew how long partitions rest.
func (g *membership) restsAnew() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.rest = 0
}

func (g *membership) rested() time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.rest
}

// restsFrom begins to measure anew how long the partitions of a member rest.
func (g *membership) restsFrom(m *member) {
	g.mu.Lock()
	defer g.mu.Unlock()
	clear(m.rest)
}

// keptBy are the partitions that one member has read and the other has not.
func (g *membership) keptBy(m, other *member) (kept []int32) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for p := range m.last { // any order: a text
		if _, ok := other.last[p]; !ok {
			kept = append(kept, p)
		}
	}
	return kept
}

// readsAll waits until the members that are left have read on in every partition.
func (g *membership) readsAll(partitions int32, members ...*member) {
	g.t.Helper()
	g.mu.Lock()
	before := map[int32]int64{}
	for _, m := range g.members {
		for p, at := range m.last {
			before[p] = max(before[p], at)
		}
	}
	g.mu.Unlock()
	for p := range partitions {
		g.until(fmt.Sprintf("somebody goes on with partition %d", p), func() bool {
			return slices.ContainsFunc(members, func(m *member) bool { return m.last[p] > before[p] })
		})
	}
}

// commits waits until the group's offset of each partition has moved on.
func (g *membership) commits(partitions int32) {
	g.t.Helper()
	ctx, before := deadline(g.t, time.Minute), map[int32]int64{}
	for moved := 0; moved < int(partitions); time.Sleep(20 * time.Millisecond) {
		c, err := kgo.NewClient(kgo.SeedBrokers(g.brokers...)) // each time a new one: it goes on asking a coordinator that is dead
		if err != nil {
			g.t.Fatal(err)
		}
		fetched, err := kadm.NewClient(c).FetchOffsets(ctx, g.group)
		c.Close()
		if ctx.Err() != nil {
			g.t.Fatalf("after a minute %d of %d partitions are committed to again (%v)", moved, partitions, err)
		}
		moved = 0
		for p := range partitions {
			o, ok := fetched.Lookup(g.topic, p)
			if first, seen := before[p]; err != nil || !ok || o.Err != nil {
				continue
			} else if !seen {
				before[p] = o.At
			} else if o.At > first {
				moved++
			}
		}
	}
}

// ends waits until all that was written is committed, and judges the whole.
func (g *membership) ends(c *kgo.Client, exact bool) {
	g.t.Helper()
	ends := listEnds(g.t, c, g.topic)[g.topic]
	adm, ctx := kadm.NewClient(c), deadline(g.t, time.Minute)
	for behind := "all"; behind != ""; time.Sleep(20 * time.Millisecond) {
		fetched, err := adm.FetchOffsets(ctx, g.group)
		if ctx.Err() != nil {
			g.t.Fatalf("the group does not come to the end: %s (%v)", behind, err)
		}
		behind = ""
		for p, end := range ends { // any order: a text
			if o, _ := fetched.Lookup(g.topic, p); err != nil || o.At != end.Offset {
				behind += fmt.Sprintf(" %d: %d of %d", p, o.At, end.Offset)
			}
		}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for p, end := range ends { // any order: each by itself
		for at := range end.Offset {
			if !g.read[p][at] {
				g.wrong = append(g.wrong, fmt.Sprintf("record %d of partition %d was skipped", at, p))
				break
			}
		}
	}
	for _, w := range g.below { // any order: a text
		g.wrong = append(g.wrong, w)
	}
	for _, s := range g.begun {
		if exact && s.offset != 0 && !g.tried[s.partition][s.offset] {
			g.wrong = append(g.wrong, fmt.Sprintf("%s reads partition %d from %d on, which nobody committed", s.by, s.partition, s.offset))
		}
	}
	for _, w := range g.wrong[:min(len(g.wrong), 10)] {
		g.t.Error(w)
	}
}

// writeOn writes a record to each partition in turn until it is told to stop; then all are acknowledged.
func writeOn(t *testing.T, brokers []string, topic string, partitions int32) (enough func()) {
	c, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() {
		for i := int32(0); ctx.Err() == nil; i++ {
			c.Produce(context.Background(), &kgo.Record{Topic: topic, Partition: i % partitions, Value: bytes.Repeat([]byte("x"), 20)}, nil)
			time.Sleep(time.Millisecond)
		}
		done <- c.Flush(context.Background())
		c.Close()
	}()
	t.Cleanup(stop)
	return func() {
		t.Helper()
		stop()
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
}
