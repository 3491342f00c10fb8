package dumpcheck

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"odradek/internal/testkit/testcluster"
)

// afterTiering enables and then disables tiered storage and backup, and starts Kafka on the directory. The node uses
// the default metadata log retention. The metadata records that Kafka cannot read therefore disappear only if the
// feature downgrade removes them.
func (c *dirCase) afterTiering(k *kafka, binary string) error {
	ctx, cancel := context.WithTimeout(context.Background(), roundTimeout)
	defer cancel()
	n, err := newNode(binary, k.data(), "metadata.log.max.record.bytes.between.snapshots=20971520")
	if err == nil {
		err = testcluster.Cluster{n.Node}.TryTiering(ctx, filepath.Join(k.dir, "store"))
	}
	// Read the expected contents from a copy, so that this extra start does not modify the directory that Kafka opens.
	copied := filepath.Join(k.dir, "copy")
	if err = errors.Join(err, os.CopyFS(copied, os.DirFS(k.data()))); err != nil {
		return err
	}
	copyNode, err := newNode(binary, copied)
	if err != nil {
		return err
	}
	var after *contents
	if err = copyNode.start(); err == nil {
		after, err = see(ctx, copyNode.Clients, false)
	}
	if err = errors.Join(err, end(&copyNode.Broker, syscall.SIGKILL)); err != nil {
		return err
	}
	return c.backToKafka(k, n, nil, after)
}
