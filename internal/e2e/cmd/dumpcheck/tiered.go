package dumpcheck

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"odradek/internal/testcluster"
)

// afterTiering enables and disables tiered storage and backup, and hands the directory to Kafka. The node has the
// default retention of the metadata log, so only lowering the feature removes the records that Kafka cannot read.
func (c *dirCase) afterTiering(k *kafka, binary string) error {
	ctx, cancel := context.WithTimeout(context.Background(), roundTimeout)
	defer cancel()
	n, err := newNode(binary, k.data(), "metadata.log.max.record.bytes.between.snapshots=20971520")
	if err == nil {
		err = testcluster.Cluster{n.Node}.TryTiering(ctx, filepath.Join(k.dir, "store"))
	}
	// The expected contents come from a copy, so that no further start changes what Kafka opens.
	copied := filepath.Join(k.dir, "copy")
	if err = errors.Join(err, os.CopyFS(copied, os.DirFS(k.data()))); err != nil {
		return err
	}
	witness, err := newNode(binary, copied)
	if err != nil {
		return err
	}
	var after *contents
	if err = witness.start(); err == nil {
		after, err = see(ctx, witness.Clients, false)
	}
	if err = errors.Join(err, end(&witness.Broker, syscall.SIGKILL)); err != nil {
		return err
	}
	return c.backToKafka(k, n, nil, after)
}
