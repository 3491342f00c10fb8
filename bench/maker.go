package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"odradek/bench/target"
	"odradek/internal/testcluster"
)

// coordinatorSettings are those of both brokers: as many partitions of the internal topics as either makes if nobody says anything.
var coordinatorSettings = []string{"offsets.topic.num.partitions=50", "transaction.state.log.num.partitions=50", "group.initial.rebalance.delay.ms=200"}

// maker makes brokers, each with a directory of its own.
type maker struct {
	dir, binary, classpath string
	n                      int
}

// newMaker builds the node. end removes the directory, if it was a temporary one.
func newMaker(ctx context.Context, dir, kafkaDir string) (m *maker, end func(), err error) {
	end = func() {}
	if dir == "" {
		if dir, err = os.MkdirTemp("", "bench-coordinators-"); err != nil {
			return nil, end, err
		}
		end = func() { _ = os.RemoveAll(dir) }
	}
	m = &maker{dir: dir}
	if m.binary, err = target.Build(ctx, dir); err == nil && kafkaDir != "" {
		m.classpath, _, err = target.Classpath(kafkaDir)
	}
	return m, end, err
}

func (m *maker) next() string {
	m.n++
	return filepath.Join(m.dir, fmt.Sprint("broker", m.n))
}

func (m *maker) node(set ...string) target.Broker {
	return target.NewNode(m.binary, m.next(), append(set, coordinatorSettings...))
}

func (m *maker) kafka(set ...string) target.Broker {
	return target.NewKafka(m.classpath, m.next(), append(set, coordinatorSettings...), testcluster.Place{}, nil)
}
