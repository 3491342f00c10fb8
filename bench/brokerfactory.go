package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"odradek/bench/target"
	"odradek/internal/testcluster"
)

// coordinatorSettings apply to both brokers. The internal topics get the default number of partitions.
var coordinatorSettings = []string{"offsets.topic.num.partitions=50", "transaction.state.log.num.partitions=50", "group.initial.rebalance.delay.ms=200"}

// brokerFactory creates brokers, each with its own directory.
type brokerFactory struct {
	dir, binary, classpath string
	n                      int
}

// newBrokerFactory builds the node binary. end removes the directory if it is a temporary one.
func newBrokerFactory(ctx context.Context, dir, kafkaDir string) (m *brokerFactory, end func(), err error) {
	end = func() {}
	if dir == "" {
		if dir, err = os.MkdirTemp("", "bench-coordinators-"); err != nil {
			return nil, end, err
		}
		end = func() { _ = os.RemoveAll(dir) }
	}
	m = &brokerFactory{dir: dir}
	if m.binary, err = target.Build(ctx, dir); err == nil && kafkaDir != "" {
		m.classpath, _, err = target.Classpath(kafkaDir)
	}
	return m, end, err
}

func (m *brokerFactory) next() string {
	m.n++
	return filepath.Join(m.dir, fmt.Sprint("broker", m.n))
}

func (m *brokerFactory) node(set ...string) target.Broker {
	return target.NewNode(m.binary, m.next(), append(set, coordinatorSettings...))
}

func (m *brokerFactory) kafka(set ...string) target.Broker {
	return target.NewKafka(m.classpath, m.next(), append(set, coordinatorSettings...), testcluster.Place{}, nil)
}
