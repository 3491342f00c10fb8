package beside

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"odradek/core/record"
)

// batch holds the fields that must be equal in every replica.
type batch struct {
	offset record.Offset
	epoch  record.Epoch
	crc    uint32
}

// compareReplicas kills the nodes, and compares the ledger's replicas batch by batch. A graceful shutdown would hang,
// because the last nodes would wait for a quorum.
func (c *cluster) compareReplicas(ctx context.Context) error {
	if err := c.awaitInSync(ctx); err != nil {
		return err
	}
	for _, m := range c.members {
		if err := c.killAndRecover(ctx, m); err != nil {
			return err
		}
	}
	total := 0
	for p := range partitions {
		var first []batch
		for i, m := range c.brokers() {
			dir := filepath.Join(filepath.Dir(m.Properties), "data", fmt.Sprintf("%s-%d", topic, p))
			got, err := batches(dir)
			if err != nil {
				return err
			}
			if i == 0 {
				first = got
				total += len(got)
			} else if !slices.Equal(first, got) {
				return fmt.Errorf("%s-%d differs between nodes 1 and %d: %d and %d batches", topic, p, m.ID, len(first), len(got))
			}
		}
	}
	if total == 0 {
		return errors.New("the replicas are empty")
	}
	fmt.Printf("all replicas are equal: %d batches\n", total)
	return nil
}

func batches(dir string) (out []batch, err error) {
	files, err := filepath.Glob(filepath.Join(dir, "*.log"))
	if err != nil {
		return nil, err
	}
	slices.Sort(files)
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		for it := record.Batches(data); it.Next(); {
			b := &it.Batch
			if err := b.CheckCRC(); err != nil {
				return nil, fmt.Errorf("%s: offset %d: %w", file, b.BaseOffset, err)
			}
			out = append(out, batch{b.BaseOffset, b.LeaderEpoch, b.CRC})
		}
	}
	return out, nil
}
