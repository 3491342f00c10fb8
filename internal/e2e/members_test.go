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

	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
)

// Each group member is a separate process, so that a test can kill or suspend it. It takes BROKERS TOPIC GROUP and
// options, commits what it has processed, and prints one line for each action:
//
//	read PARTITION OFFSET            a record was processed
//	try PARTITION OFFSET             a commit of this offset is about to be sent
//	committed PARTITION OFFSET       the commit was acknowledged
//	refused PARTITION OFFSET         it was rejected, because the member was removed
//	assigned COUNT, revoked COUNT    partitions changed, if the test asks for these events

// groupSession is the session timeout of each member. A test waits this long for a killed member to expire.
const groupSession = 3 * time.Second

// goMembers are the clients that are Go modules. The test binary runs itself as one of them.
var goMembers = map[string]func(brokers []string, topic, group string, options []string) error{"franz-go": franzMember,
	"sarama": saramaMember, "kafka-go": kafkaGoMember, "ours": runClientlibMember}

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

var printMu sync.Mutex

func printAction(what string, partition int32, offset int64) {
	printMu.Lock()
	defer printMu.Unlock()
	fmt.Println(what, partition, offset)
}

// memberProgram returns the member program for a client library, or skips the test.
func memberProgram(t *testing.T, client string) *program {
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

// groupChecker runs the member processes of a consumer group, and checks their output.
type groupChecker struct {
	t       *testing.T
	brokers []string
	topic   string
	group   string
	program map[string]*program // by client

	mu               sync.Mutex
	members          []*member
	read             map[int32]map[int64]bool
	newest           map[int32]timedOffset // the highest offset read in each partition
	maxPause         time.Duration         // the longest time in which a partition's highest offset did not advance
	committed        map[int32]int64       // the highest acknowledged commit
	committedBy      map[int32]*member     // the member that made that commit
	attemptedCommits map[int32]map[int64]bool
	rewinds          map[int32]map[int64]bool // acknowledged commits of kafka-go below another member's reads
	starts           []readStart
	problems         []string
	readsBelowCommit map[readStart]string // reads below a committed offset; allowed only if the member had expired
}

// timedOffset is the offset of a record and the time when it was read.
type timedOffset struct {
	offset int64
	at     time.Time
}

// readStart is an offset at which a member started to read a partition, as opposed to continuing.
type readStart struct {
	member    string
	partition int32
	offset    int64
}

// member is one member process.
type member struct {
	client    string
	name      string
	cmd       *exec.Cmd
	stderr    testcluster.Output
	last      map[int32]int64         // the last offset read in each partition
	lastAt    map[int32]time.Time     // when it was read
	maxPause  map[int32]time.Duration // the longest gap between two records
	count     int
	suspended bool     // the test has suspended it, so it may process prefetched records, whose commits are rejected
	events    []string // assignment events
	ended     chan struct{}
}

func newGroupChecker(t *testing.T, brokers []string, topic, group string) *groupChecker {
	g := &groupChecker{t: t, brokers: brokers, topic: topic, group: group, program: map[string]*program{},
		read: map[int32]map[int64]bool{}, newest: map[int32]timedOffset{}, committed: map[int32]int64{},
		committedBy: map[int32]*member{}, attemptedCommits: map[int32]map[int64]bool{},
		rewinds: map[int32]map[int64]bool{}, readsBelowCommit: map[readStart]string{}}
	t.Cleanup(func() {
		for _, m := range g.members {
			m.kill()
			if t.Failed() {
				t.Logf("%s: read %d, %v\n%s", m.name, m.count, m.events, tail(m.stderr.String(), 1500))
			}
		}
	})
	return g
}

// join starts a member.
func (g *groupChecker) join(client string, options ...string) *member {
	g.t.Helper()
	m := &member{client: client, name: fmt.Sprintf("%s %d", client, len(g.members)+1), last: map[int32]int64{},
		lastAt: map[int32]time.Time{}, maxPause: map[int32]time.Duration{}, ended: make(chan struct{})}
	if g.program[client] == nil {
		g.program[client] = memberProgram(g.t, client)
	}
	args := append([]string{strings.Join(g.brokers, ","), g.topic, g.group}, options...)
	if client == "kcat" {
		args = []string{"-b", strings.Join(g.brokers, ","), "-G", g.group, "-u", "-q", "-f", "read %p %o\n", "-X", "auto.offset.reset=earliest", "-X", "auto.commit.interval.ms=100",
			"-X", fmt.Sprintf("session.timeout.ms=%d", groupSession.Milliseconds()), "-X", "heartbeat.interval.ms=300", g.topic}
	}
	m.cmd = g.program[client].command(g.t, args...)
	m.cmd.Stderr = &m.stderr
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
			g.handleLine(m, lines.Text())
		}
		_ = m.cmd.Wait()
		close(m.ended)
	}()
	return m
}

// handleLine records one line of a member's output, and checks that the member does not start below an acknowledged
// commit.
func (g *groupChecker) handleLine(m *member, line string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	var what string
	var p int32
	var offset int64
	if n, _ := fmt.Sscan(line, &what, &p, &offset); n < 3 {
		m.events = append(m.events, line)
		return
	}
	switch what {
	case "read":
		if last, ok := m.last[p]; !ok || offset != last+1 {
			g.starts = append(g.starts, readStart{m.name, p, offset})
			if offset < g.committed[p] && !g.committedLate(m, p, offset) && !m.suspended {
				g.readsBelowCommit[readStart{m.name, p, offset}] = fmt.Sprintf(
					"%s reads partition %d from %d on, and %d was committed",
					m.name, p, offset, g.committed[p])
			}
		}
		now := time.Now()
		if previous, ok := m.lastAt[p]; ok {
			m.maxPause[p] = max(m.maxPause[p], now.Sub(previous))
		}
		m.last[p], m.lastAt[p] = offset, now
		if previous, ok := g.newest[p]; !ok || offset > previous.offset {
			if ok {
				g.maxPause = max(g.maxPause, now.Sub(previous.at))
			}
			g.newest[p] = timedOffset{offset, now}
		}
		m.count++
		addToSet(g.read, p, offset)
	case "try":
		addToSet(g.attemptedCommits, p, offset)
	case "refused":
		for b := range g.readsBelowCommit { // any order: independent
			if b.member == m.name {
				delete(g.readsBelowCommit, b)
			}
		}
	case "committed":
		for b, w := range g.readsBelowCommit { // any order: independent
			if b.member == m.name && b.partition == p {
				g.problems = append(g.problems, w)
				delete(g.readsBelowCommit, b)
			}
		}
		if m.client == "kafka-go" && offset <= g.newest[p].offset { // see committedLate
			addToSet(g.rewinds, p, offset)
		}
		if offset > g.committed[p] {
			g.committed[p], g.committedBy[p] = offset, m
		}
	}
}

// committedLate reports whether the last commit may have arrived after m fetched its offset. kafka-go commits its
// current record in the next generation, even if the partition has moved. Apache Kafka accepts that commit too.
func (g *groupChecker) committedLate(m *member, p int32, offset int64) bool {
	committer := g.committedBy[p]
	return g.rewinds[p][offset] || committer.client == "kafka-go" && (committer == m || offset == g.committed[p]-1)
}

// reachedEnd reports whether the group has committed the end of a partition. A late commit of kafka-go can overwrite
// that commit, and no further record then makes a member commit again.
func (g *groupChecker) reachedEnd(p int32, stored, end int64) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return stored == end || g.committed[p] == end && g.rewinds[p][stored]
}

func addToSet(m map[int32]map[int64]bool, p int32, offset int64) {
	if m[p] == nil {
		m[p] = map[int64]bool{}
	}
	m[p][offset] = true
}

func (m *member) kill() {
	_ = m.cmd.Process.Kill()
	<-m.ended
}

// suspend stops a member until it receives SIGCONT.
func (g *groupChecker) suspend(m *member) {
	g.mu.Lock()
	m.suspended = true
	g.mu.Unlock()
	m.signal(syscall.SIGSTOP)
}

func (m *member) signal(s syscall.Signal) { _ = m.cmd.Process.Signal(s) }

// until waits until reached returns true. It holds the mutex during each call.
func (g *groupChecker) until(what string, reached func() bool) {
	g.t.Helper()
	for giveUpAt := time.Now().Add(time.Minute); ; time.Sleep(5 * time.Millisecond) {
		g.mu.Lock()
		ok := reached()
		g.mu.Unlock()
		if ok {
			return
		}
		if time.Now().After(giveUpAt) {
			g.t.Fatalf("timed out after a minute waiting until %s", what)
		}
	}
}

// awaitReads waits until each of the members has read another record.
func (g *groupChecker) awaitReads(members ...*member) {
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

// resetPause restarts the measurement of the longest pause.
func (g *groupChecker) resetPause() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.maxPause = 0
}

func (g *groupChecker) longestPause() time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.maxPause
}

// resetMemberPauses restarts the measurement of one member's pauses.
func (g *groupChecker) resetMemberPauses(m *member) {
	g.mu.Lock()
	defer g.mu.Unlock()
	clear(m.maxPause)
}

// partitionsKeptBy returns the partitions that m has read and other has not.
func (g *groupChecker) partitionsKeptBy(m, other *member) (kept []int32) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for p := range m.last { // any order: used only for logging
		if _, ok := other.last[p]; !ok {
			kept = append(kept, p)
		}
	}
	return kept
}

// awaitAllPartitions waits until the given members have read new records in every partition.
func (g *groupChecker) awaitAllPartitions(partitions int32, members ...*member) {
	g.t.Helper()
	g.mu.Lock()
	before := map[int32]int64{}
	for _, m := range g.members {
		for p, offset := range m.last {
			before[p] = max(before[p], offset)
		}
	}
	g.mu.Unlock()
	for p := range partitions {
		g.until(fmt.Sprintf("a member continues with partition %d", p), func() bool {
			return slices.ContainsFunc(members, func(m *member) bool { return m.last[p] > before[p] })
		})
	}
}

// awaitCommits waits until the group's committed offset has advanced in each partition.
func (g *groupChecker) awaitCommits(partitions int32) {
	g.t.Helper()
	ctx, before := deadline(g.t, time.Minute), map[int32]int64{}
	for moved := 0; moved < int(partitions); time.Sleep(20 * time.Millisecond) {
		// Use a new client each time, because an existing one keeps trying the dead coordinator.
		c, err := kgo.NewClient(kgo.SeedBrokers(g.brokers...))
		if err != nil {
			g.t.Fatal(err)
		}
		fetched, err := kadm.NewClient(c).FetchOffsets(ctx, g.group)
		c.Close()
		if ctx.Err() != nil {
			g.t.Fatalf("after a minute, only %d of %d partitions have new commits (%v)", moved, partitions, err)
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

// finish waits until the group has committed all written records, and then checks that no record was skipped. If exact
// is set, it also checks that members started only at offsets that a member had tried to commit.
func (g *groupChecker) finish(c *kgo.Client, exact bool) {
	g.t.Helper()
	ends := listEnds(g.t, c, g.topic)[g.topic]
	adm, ctx := kadm.NewClient(c), deadline(g.t, time.Minute)
	for behind := "all"; behind != ""; time.Sleep(20 * time.Millisecond) {
		fetched, err := adm.FetchOffsets(ctx, g.group)
		if ctx.Err() != nil {
			g.t.Fatalf("the group did not reach the end: %s (%v)", behind, err)
		}
		behind = ""
		for p, end := range ends { // any order: used only in a message
			if o, _ := fetched.Lookup(g.topic, p); err != nil || !g.reachedEnd(p, o.At, end.Offset) {
				behind += fmt.Sprintf(" %d: %d of %d", p, o.At, end.Offset)
			}
		}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for p, end := range ends { // any order: independent
		for offset := range end.Offset {
			if !g.read[p][offset] {
				g.problems = append(g.problems, fmt.Sprintf("record %d of partition %d was skipped", offset, p))
				break
			}
		}
	}
	for _, w := range g.readsBelowCommit { // any order: used only in messages
		g.problems = append(g.problems, w)
	}
	for _, s := range g.starts {
		if exact && s.offset != 0 && !g.attemptedCommits[s.partition][s.offset] {
			g.problems = append(g.problems,
				fmt.Sprintf("%s reads partition %d from %d, which no member committed", s.member, s.partition,
					s.offset))
		}
	}
	for _, w := range g.problems[:min(len(g.problems), 10)] {
		g.t.Error(w)
	}
}

// startWriting produces to the partitions round-robin. The returned function stops it, and waits until all records are
// acknowledged.
func startWriting(t *testing.T, brokers []string, topic string, partitions int32) (stopWriting func()) {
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
