package dumpcheck

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/brokers"
	"odradek/internal/testcluster"
)

// The case "orders" hands one directory from make to make. What one leaves behind may do harm only
// when a second has run, as a journal would that outlives it. So each three follow one another.

// The makes, and a walk that has each three of them in a row, with none behind itself.
const (
	today = iota
	released
	apache
)

var succession = []int{today, released, today, released, apache, today, apache, released, apache, released, today,
	apache, today, released}

// server is one make on the directory.
type server struct {
	name    string
	broker  *testcluster.Broker
	address string
	start   func() error
}

// checkOrders walks with each released main, once with kills and once with clean stops.
func checkOrders(binary, releasedDir string, tool *tool, root string) error {
	releases, _ := os.ReadDir(releasedDir)
	if len(releases) == 0 {
		return fmt.Errorf("no released main is in %q: scripts/e2e kafka-dir-check builds them", releasedDir)
	}
	for _, entry := range releases {
		release := filepath.Join(releasedDir, entry.Name())
		for _, last := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
			dir := filepath.Join(root, fmt.Sprintf("%s-%d", filepath.Base(release), last))
			if err := walkMakes(binary, release, tool, dir, last); err != nil {
				return fmt.Errorf("with %s, each %s: %w", filepath.Base(release), last, err)
			}
		}
	}
	return nil
}

func walkMakes(binary, release string, tool *tool, dir string, last syscall.Signal) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	k := &kafka{tool: tool, dir: dir, address: brokers.FreeAddress(), controller: brokers.FreeAddress()}
	if err := k.configure(); err != nil {
		return err
	}
	now, err := newNode(binary, k.data())
	if err != nil {
		return err
	}
	old, err := newNode(release, k.data())
	if err != nil {
		return err
	}
	ours := func(name string, n *node) server { return server{name, &n.Broker, n.Clients, n.start} }
	servers := []server{today: ours("today", now), released: ours(filepath.Base(release), old),
		apache: {"Kafka", &k.Broker, k.address, k.start}}
	var seen *contents
	var names []string
	journals := 0
	for _, which := range succession {
		s := servers[which]
		names = append(names, s.name)
		var err error
		if seen, err = s.takeOver(seen, last); err != nil {
			return fmt.Errorf("in the order %v: %w\n%s", names, err, tail(s.broker.Said()))
		}
		left, _ := filepath.Glob(filepath.Join(k.data(), "odradek-journal-*", "journal.deleted"))
		if which == today {
			journals += len(left)
		}
	}
	if last == syscall.SIGKILL && journals == 0 {
		return errors.New("no killed node has left a journal, so this looks at nothing")
	}
	if last == syscall.SIGTERM && journals > 0 {
		return fmt.Errorf("%d clean stops have left a journal", journals)
	}
	fmt.Printf("  %s, each %s: %d starts, %d journals left, %d records\n", filepath.Base(release), last, len(succession),
		journals, handed(seen))
	return verify(binary, k.data(), "the directory at the end")
}

// takeOver starts a server, demands that it shows what the one before did, writes to it and ends it.
// It returns what clients saw last.
func (s server) takeOver(before *contents, last syscall.Signal) (*contents, error) {
	defer func() { _ = end(s.broker, syscall.SIGKILL) }()
	if err := s.start(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), roundTimeout)
	defer cancel()
	var had int
	if before != nil {
		now, err := s.see(ctx, before)
		if err == nil {
			err = now.same(before, true)
		}
		if err != nil {
			return nil, err
		}
		had = handed(before)
	}
	if err := s.write(ctx, before == nil); err != nil {
		return nil, err
	}
	after, err := s.see(ctx, before)
	if err != nil {
		return nil, err
	}
	if want := had + len(handedTopics)*handedRecords; handed(after) != want {
		return nil, fmt.Errorf("%d records can be read, and %d were acknowledged", handed(after), want)
	}
	return after, end(s.broker, last)
}

// Each make writes to these at once, which is what the journal is for.
var handedTopics = []string{"plain", "codec-lz4", "codec-none"}

const handedRecords = 2000 // for each topic, of each start

// handed counts the records of those topics.
func handed(c *contents) (n int) {
	for folder, l := range c.logs { // any order: a sum
		if !strings.HasPrefix(folder, "__") {
			n += len(l.records)
		}
	}
	return n
}

// withoutGroups is the released main that has none. It must keep their offsets for the next make.
const withoutGroups = "f86c9a9"

func (s server) see(ctx context.Context, before *contents) (*contents, error) {
	if s.name != withoutGroups {
		return see(ctx, s.address, false)
	}
	return seeWith(ctx, s.address, func(c *contents, _ *kadm.Client) error {
		c.offsets = before.offsets
		return nil
	})
}

// write writes records, and commits a group's offsets at their ends.
func (s server) write(ctx context.Context, create bool) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(s.address))
	if err != nil {
		return err
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	if create {
		made, err := admin.CreateTopics(ctx, 2, 1, nil, handedTopics...)
		if err = errors.Join(err, made.Error()); err != nil {
			return err
		}
	}
	errs := make([]error, len(handedTopics))
	var wg sync.WaitGroup
	for i, topic := range handedTopics {
		wg.Go(func() { errs[i] = produceSome(ctx, s.address, topic, handedRecords) })
	}
	wg.Wait()
	if err := errors.Join(errs...); err != nil || s.name == withoutGroups {
		return err
	}
	ends, err := admin.ListEndOffsets(ctx, handedTopics...)
	if err = errors.Join(err, ends.Error()); err != nil {
		return err
	}
	return admin.CommitAllOffsets(ctx, ourGroup, ends.Offsets())
}
