package dumpcheck

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"odradek/disk/segment"
	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/testcluster"
)

// killedNode is the state of the cases that start Kafka on the log directories of a killed node.
type killedNode struct {
	k      *kafka
	n      *node
	before *contents // all topics except testcluster.TailTopic
	values []string  // the acknowledged records of that topic
}

// afterKill kills a running node and starts Kafka on its log directories. With write-behind, Kafka must fail until
// `odradek recover` has run, and its attempts must lose nothing. Without write-behind, Kafka must start immediately.
func (c *dirCase) afterKill(k *kafka, n *node, before *contents) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*roundTimeout)
	defer cancel()
	s := &killedNode{k: k, n: n, before: before}
	steps := []func(context.Context) error{s.killWithoutWriteBehind, s.handOver}
	if !c.noWriteBehind {
		steps = []func(context.Context) error{s.kill, k.expectGuard, s.restart, s.kill, k.expectGuard,
			s.recoverAndExpectMarker, s.handOver}
	}
	for i, step := range steps {
		if err := step(ctx); err != nil {
			return fmt.Errorf("step %d after the kill: %w", i+1, err)
		}
	}
	return nil
}

func (s *killedNode) kill(ctx context.Context) error {
	values, err := s.n.KillWithUnwrittenTail(ctx, s.k.logDirs()...)
	s.values = append(s.values, values...)
	return err
}

func (s *killedNode) killWithoutWriteBehind(ctx context.Context) error {
	produced, inSegment, err := s.n.ProduceAndKill(ctx, s.k.logDirs()...)
	if s.values = append(s.values, produced...); err == nil && (!inSegment || !hasJournal(s.k.data())) {
		return errors.New("without write-behind, a killed node must leave complete segments and a journal")
	}
	return err
}

// recoverAndExpectMarker runs `odradek recover`. It then checks that Kafka also refuses a partition directory that has
// only its marker, like one that an operator has moved away from its journal.
func (s *killedNode) recoverAndExpectMarker(ctx context.Context) error {
	var markers []string
	for _, dir := range s.k.logDirs() {
		found, _ := filepath.Glob(filepath.Join(dir, testcluster.TailTopic+"-0", "odradek-unreplayed-*"))
		markers = append(markers, found...)
	}
	if len(markers) != 1 {
		return fmt.Errorf("the partition with a tail has the markers %v, want one", markers)
	}
	if err := testcluster.Recover(ctx, s.n.Binary, s.k.logDirs()...); err != nil {
		return err
	}
	if err := os.WriteFile(markers[0], nil, 0o644); err != nil {
		return err
	}
	return errors.Join(s.k.expectRefusal(ctx, "odradek-unreplayed-"), os.Remove(markers[0]))
}

func (s *killedNode) restart(ctx context.Context) error {
	if err := s.n.start(); err != nil {
		return err
	}
	if err := s.compare(ctx, s.n.Clients); err != nil {
		return fmt.Errorf("reading from Odradek after Kafka: %w\n%s", err, tail(once(s.n.Said())))
	}
	return nil
}

// handOver runs Kafka and then Odradek again. An old journal must not overwrite what Kafka has written.
func (s *killedNode) handOver(ctx context.Context) error {
	if err := s.k.start(); err != nil {
		return err
	}
	if err := s.compare(ctx, s.k.address); err != nil {
		return fmt.Errorf("reading from Kafka on the directory of a killed node: %w\n%s", err, tail(s.k.Said()))
	}
	err := produceSome(ctx, s.k.address, "plain", 100)
	if err == nil {
		s.before, err = s.read(ctx, s.k.address)
	}
	if err = errors.Join(err, end(&s.k.Broker, syscall.SIGKILL)); err != nil {
		return err
	}
	if slices.ContainsFunc(s.k.logDirs(), hasJournal) {
		return errors.New("the journal remains after Kafka has run")
	}
	return errors.Join(s.restart(ctx), end(&s.n.Broker, syscall.SIGTERM))
}

func (s *killedNode) compare(ctx context.Context, address string) error {
	now, err := s.read(ctx, address)
	if err != nil {
		return err
	}
	return now.same(s.before, true)
}

// read checks the records of testcluster.TailTopic, and returns the contents of the other topics.
func (s *killedNode) read(ctx context.Context, address string) (*contents, error) {
	now, err := see(ctx, address, false)
	if err != nil {
		return nil, err
	}
	const partition = testcluster.TailTopic + "-0"
	hasValue := func(line, value string) bool { return strings.Contains(line, strconv.Quote(value)) }
	if l := now.logs[partition]; l == nil || !slices.EqualFunc(l.records, s.values, hasValue) {
		return nil, fmt.Errorf("%s is %+v, but %v were acknowledged", partition, l, s.values)
	}
	delete(now.logs, partition)
	delete(now.ids, testcluster.TailTopic)
	return now, nil
}

func hasJournal(dir string) bool {
	found, _ := filepath.Glob(filepath.Join(dir, "odradek-journal-*", "journal.deleted"))
	return len(found) > 0
}

// expectGuard checks that Kafka fails to start, and that its error names the directory that guards the journal.
func (k *kafka) expectGuard(ctx context.Context) error {
	return k.expectRefusal(ctx, segment.JournalGuard)
}

func (k *kafka) expectRefusal(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	cmd := brokers.Java(k.tool.classpath, "kafka.Kafka", k.config())
	cmd = exec.CommandContext(ctx, cmd.Path, cmd.Args[1:]...)
	cmd.Dir = k.dir
	out, err := cmd.CombinedOutput()
	if err == nil || ctx.Err() != nil || !strings.Contains(string(out), name) {
		return fmt.Errorf("running Kafka returned %v, want an error that names %s\n%s", err, name, tail(string(out)))
	}
	return nil
}
