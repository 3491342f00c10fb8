package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"odradek/bench/target"
	"odradek/internal/testkit/testcluster"
)

// coordinatorSettings apply to both brokers. The internal topics get the default number of partitions.
var coordinatorSettings = []string{"offsets.topic.num.partitions=50", "transaction.state.log.num.partitions=50", "group.initial.rebalance.delay.ms=200"}

// brokerFactory creates brokers, each with its own directory.
type brokerFactory struct {
	dir, binary, classpath string
	n                      int
}

// newBrokerFactory builds the node binary. cleanup removes the directory if it is a temporary one.
func newBrokerFactory(ctx context.Context, dir, kafkaDir string) (m *brokerFactory, cleanup func(), err error) {
	cleanup = func() {}
	if dir == "" {
		if dir, err = os.MkdirTemp("", "bench-coordinators-"); err != nil {
			return nil, cleanup, err
		}
		cleanup = func() { _ = os.RemoveAll(dir) }
	}
	m = &brokerFactory{dir: dir}
	if m.binary, err = target.Build(ctx, dir); err == nil && kafkaDir != "" {
		m.classpath, _, err = target.Classpath(kafkaDir)
	}
	return m, cleanup, err
}

func (m *brokerFactory) next() string {
	m.n++
	return filepath.Join(m.dir, fmt.Sprint("broker", m.n))
}

func (m *brokerFactory) node(settings ...string) target.Broker {
	return target.NewNode(m.binary, m.next(), append(settings, coordinatorSettings...))
}

func (m *brokerFactory) kafka(settings ...string) target.Broker {
	return target.NewKafka(m.classpath, m.next(), append(settings, coordinatorSettings...), testcluster.Place{}, nil)
}
