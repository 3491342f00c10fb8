package dumpcheck

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/testcluster"
)

// The "orders" case passes one data directory between the current build, an earlier release and Apache Kafka. A
// leftover file, such as a journal, may cause damage only after a second implementation has run, so the test covers
// every sequence of three implementations.

// The broker implementations. handoverOrder contains every sequence of three in which neighbors differ.
const (
	implCurrent = iota
	implReleased
	implKafka
)

var handoverOrder = []int{implCurrent, implReleased, implCurrent, implReleased, implKafka, implCurrent, implKafka,
	implReleased, implKafka, implReleased,
	implCurrent,
	implKafka, implCurrent, implReleased}

// server is one implementation that runs on the directory.
type server struct {
	name    string
	broker  *testcluster.Broker
	address string
	start   func() error
}

// checkOrders runs handoverOrder for each release, with graceful shutdowns and with kills. After a kill, a node
// with write-behind needs `odradek recover`, and a node without write-behind leaves its journal to its successor.
func checkOrders(binary, releasedDir string, tool *tool, root string) error {
	releases, _ := os.ReadDir(releasedDir)
	if len(releases) == 0 {
		return fmt.Errorf("no release found in %q: scripts/e2e kafka-dir-check builds them", releasedDir)
	}
	for _, entry := range releases {
		release := filepath.Join(releasedDir, entry.Name())
		for i, c := range []struct {
			signal      syscall.Signal
			writeBehind bool
		}{{syscall.SIGKILL, true}, {syscall.SIGKILL, false}, {syscall.SIGTERM, true}} {
			dir := filepath.Join(root, fmt.Sprintf("%s-%d", filepath.Base(release), i))
			if err := runHandovers(binary, release, tool, dir, c.signal, c.writeBehind); err != nil {
				return fmt.Errorf("with %s, each %s, write-behind %t: %w", filepath.Base(release), c.signal,
					c.writeBehind, err)
			}
		}
	}
	return nil
}

func runHandovers(binary, release string, tool *tool, dir string, signal syscall.Signal, writeBehind bool) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	k := &kafka{tool: tool, dir: dir, address: brokers.FreeAddress(), controller: brokers.FreeAddress()}
	if err := k.configure(); err != nil {
		return err
	}
	now, err := newNode(binary, k.data(), fmt.Sprint("log.write.behind.enable=", writeBehind))
	if err != nil {
		return err
	}
	old, err := newNode(release, k.data())
	if err != nil {
		return err
	}
	odradekServer := func(name string, n *node) server { return server{name, &n.Broker, n.Clients, n.start} }
	servers := []server{implCurrent: odradekServer("today", now),
		implReleased: odradekServer(filepath.Base(release), old),
		implKafka:    {"Kafka", &k.Broker, k.address, k.start}}
	var seen *contents
	var names []string
	journals := 0
	for _, which := range handoverOrder {
		s := servers[which]
		names = append(names, s.name)
		var err error
		if seen, err = s.takeOver(seen, signal); err != nil {
			return fmt.Errorf("in the order %v: %w\n%s", names, err, tail(s.broker.Said()))
		}
		if which == implReleased && signal == syscall.SIGKILL && !slices.Contains(releasesWithoutWriteBehind, s.name) {
			if err := testcluster.Recover(context.Background(), release, k.data()); err != nil {
				return err
			}
		}
		if which != implCurrent {
			continue
		}
		if hasJournal(k.data()) {
			journals++
		}
		if signal == syscall.SIGKILL && writeBehind {
			if err := testcluster.Recover(context.Background(), binary, k.data()); err != nil {
				return err
			}
		}
	}
	if signal == syscall.SIGKILL && journals == 0 {
		return errors.New("no killed node left a journal, so the test checks nothing")
	}
	if signal == syscall.SIGTERM && journals > 0 {
		return fmt.Errorf("%d graceful shutdowns left a journal", journals)
	}
	fmt.Printf("  %s, each %s: %d starts, %d journals left, %d records\n", filepath.Base(release), signal,
		len(handoverOrder),
		journals, countRecords(seen))
	return verify(binary, k.data(), "the directory at the end")
}

// takeOver starts a server, checks that it serves the same data as its predecessor, writes to it and stops it. It
// returns the data that clients saw last.
func (s server) takeOver(before *contents, signal syscall.Signal) (*contents, error) {
	defer func() { _ = end(s.broker, syscall.SIGKILL) }()
	if err := s.start(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), roundTimeout)
	defer cancel()
	var recordsBefore int
	if before != nil {
		now, err := s.readContents(ctx, before)
		if err == nil {
			err = now.same(before, true)
		}
		if err != nil {
			return nil, err
		}
		recordsBefore = countRecords(before)
	}
	if err := s.write(ctx, before == nil); err != nil {
		return nil, err
	}
	after, err := s.readContents(ctx, before)
	if err != nil {
		return nil, err
	}
	if want := recordsBefore + len(handoverTopics)*handoverRecords; countRecords(after) != want {
		return nil, fmt.Errorf("%d records are readable, but %d were acknowledged", countRecords(after), want)
	}
	return after, end(s.broker, signal)
}

// Each implementation writes to these topics concurrently, which makes Odradek use its journal.
var handoverTopics = []string{"plain", "codec-lz4", "codec-none"}

const handoverRecords = 2000 // per topic and start

// countRecords counts the records of all non-internal topics.
func countRecords(c *contents) (n int) {
	for dir, l := range c.logs { // any order: a sum
		if !strings.HasPrefix(dir, "__") {
			n += len(l.records)
		}
	}
	return n
}

// releasesWithoutWriteBehind leave directories that Kafka can open after a crash, without odradek recover.
var releasesWithoutWriteBehind = []string{"f86c9a9", "331ee23", "cc21c4b2", "f2c5dfca"}

// releaseWithoutGroups is the release that does not support groups. It must preserve their offsets for its successor.
const releaseWithoutGroups = "f86c9a9"

func (s server) readContents(ctx context.Context, before *contents) (*contents, error) {
	if s.name != releaseWithoutGroups {
		return see(ctx, s.address, false)
	}
	return seeWith(ctx, s.address, func(c *contents, _ *kadm.Client) error {
		c.offsets = before.offsets
		return nil
	})
}

// write produces records, and commits the end offsets for a group.
func (s server) write(ctx context.Context, create bool) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(s.address))
	if err != nil {
		return err
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	if create {
		created, err := admin.CreateTopics(ctx, 2, 1, nil, handoverTopics...)
		if err = errors.Join(err, created.Error()); err != nil {
			return err
		}
	}
	errs := make([]error, len(handoverTopics))
	var wg sync.WaitGroup
	for i, topic := range handoverTopics {
		wg.Go(func() { errs[i] = produceSome(ctx, s.address, topic, handoverRecords) })
	}
	wg.Wait()
	if err := errors.Join(errs...); err != nil || s.name == releaseWithoutGroups {
		return err
	}
	ends, err := admin.ListEndOffsets(ctx, handoverTopics...)
	if err = errors.Join(err, ends.Error()); err != nil {
		return err
	}
	return admin.CommitAllOffsets(ctx, odradekGroup, ends.Offsets())
}
