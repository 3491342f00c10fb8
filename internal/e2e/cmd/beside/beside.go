// Command beside replaces the nodes of an Apache Kafka cluster by nodes of ours, one after the other, on
// their own directories and configuration, and puts Kafka back, under load: see scripts/beside-kafka.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"
)

const (
	topic      = "ledger"
	partitions = 6
	// healTime bounds how long a node that was replaced may take to be in sync again.
	healTime = 2 * time.Minute
)

// plan says who is replaced, how, and what is looked at meanwhile.
type plan struct {
	nodes               int // 0: all
	kill                bool
	kafkaOnly           bool
	apart, secure       bool
	clients, tools      bool
	dir                 string
	binary              string
	classpath, versions string // of clients and tools, and of Kafka's nodes
	story, example      string // of a quorum whose voters change, and the example for Kubernetes
	dynamic             bool
	release             string // that the cluster is formatted for
}

func main() {
	var p plan
	flag.IntVar(&p.nodes, "nodes", 0, "how many are replaced, and put back; 0: all")
	flag.BoolVar(&p.kill, "kill", false, "nodes are killed, not stopped")
	flag.BoolVar(&p.kafkaOnly, "kafka", false, "Kafka takes Kafka's place: what a roll costs without us")
	flag.BoolVar(&p.apart, "apart", false, "three brokers and three controllers, not three that are both")
	flag.BoolVar(&p.secure, "secure", false, "all listeners speak SASL_SSL, and ACLs count")
	flag.BoolVar(&p.clients, "clients", false, "groups, transactions and Kafka Streams live through it")
	flag.BoolVar(&p.tools, "tools", false, "Kafka's tools are asked through a broker of each make")
	flag.StringVar(&p.dir, "dir", "", "where the cluster lives, and stays; nothing: a temporary directory")
	flag.StringVar(&p.versions, "of", "", "the file with the class path of Kafka's nodes, if that is another version's")
	flag.StringVar(&p.release, "release", "", "the release whose metadata the cluster has; nothing: the newest that its Kafka knows")
	flag.BoolVar(&p.dynamic, "dynamic", false, "the quorum is formatted with --initial-controllers")
	flag.StringVar(&p.story, "story", "", "instead of a roll, what happens to the voters: see scripts/voters-check")
	flag.StringVar(&p.example, "example", "", "the kubernetes.yaml of a story")
	flag.Parse()
	if flag.NArg() != 2 || p.nodes < 0 || p.nodes > 6 {
		fmt.Fprintln(os.Stderr, "usage: beside [options] BINARY CLASSPATH-FILE")
		flag.PrintDefaults()
		os.Exit(2)
	}
	p.binary, p.classpath = flag.Arg(0), flag.Arg(1)
	if p.versions == "" {
		p.versions = p.classpath
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, p); err != nil {
		fmt.Fprintln(os.Stderr, "beside:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, p plan) (err error) {
	for _, file := range []*string{&p.classpath, &p.versions} {
		content, err := os.ReadFile(*file)
		if err != nil {
			return err
		}
		*file = strings.TrimSpace(string(content))
	}
	if p.dir == "" {
		if p.dir, err = os.MkdirTemp("", "beside-"); err != nil {
			return err
		}
		defer func() {
			if err == nil {
				err = os.RemoveAll(p.dir)
			} else {
				fmt.Fprintln(os.Stderr, "kept:", p.dir)
			}
		}()
	}
	if p.story != "" {
		return tell(ctx, p)
	}
	c, err := startKafka(ctx, p)
	defer c.end()
	if err != nil {
		return err
	}
	return c.live(ctx)
}

// live has the load on the cluster while it is rolled, and checks what is left of it.
func (c *cluster) live(ctx context.Context) error {
	l, err := startLedger(ctx, c)
	if err != nil {
		return err
	}
	all := load{ledger: l}
	if c.clients {
		all.apps, err = startApps(ctx, c, l)
		defer all.apps.end()
	}
	if err == nil {
		err = c.roll(ctx, all)
	}
	if stopped := l.stop(); err == nil {
		err = stopped
	}
	if err == nil && all.apps != nil {
		err = all.apps.check(ctx)
	}
	if err == nil {
		err = l.check(ctx, c)
	}
	if err == nil {
		err = c.compareReplicas(ctx)
	}
	if err == nil {
		err = c.complaints()
	}
	return err
}
