package quotas

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/brokers"
)

// cost measures the overhead of quotas that are never reached, by alternating runs of a small-batch producer with and
// without them. It disables fsync, which would hide the overhead.
func cost(binary, _, dir string) error {
	b, err := brokers.StartOdradek(binary, dir, nil)
	if err != nil {
		return err
	}
	defer b.End()
	c, err := kgo.NewClient(kgo.SeedBrokers(b.Address), kgo.ProducerBatchMaxBytes(2048), kgo.ProducerLinger(0),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, admin := context.Background(), kadm.NewClient(c)
	noFsync := map[string]*string{"flush.messages": new("9223372036854775807")}
	if _, err := admin.CreateTopic(ctx, 1, 1, noFsync, "t"); err != nil {
		return err
	}
	const pairs = 21
	var ratios []float64
	for i := range pairs {
		var rates [2]float64
		for _, with := range []int{i % 2, 1 - i%2} {
			e := kadm.AlterClientQuotaEntry{Entity: kadm.ClientQuotaEntity{{Type: "user"}}}
			for _, key := range []string{"producer_byte_rate", "consumer_byte_rate", "request_percentage"} {
				e.Ops = append(e.Ops, kadm.AlterClientQuotaOp{Key: key, Value: 1e11, Remove: with == 0})
			}
			done, err := admin.AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{e})
			if err == nil {
				rates[with], err = produce(ctx, c)
				err = errors.Join(err, done[0].Err)
			}
			if err != nil {
				return err
			}
		}
		ratios = append(ratios, rates[1]/rates[0])
	}
	slices.Sort(ratios)
	fmt.Printf("batches of 2 KiB with quotas that nobody reaches, by none: %.3f (median of %d pairs; quartiles %.3f, %.3f)\n",
		ratios[pairs/2], pairs, ratios[pairs/4], ratios[pairs*3/4])
	return nil
}

// produce produces for half a second, and returns the records per second.
func produce(ctx context.Context, c *kgo.Client) (float64, error) {
	var failed atomic.Pointer[error]
	value, start, n := make([]byte, 100), time.Now(), 0
	for ; n%100 != 0 || time.Since(start) < 500*time.Millisecond; n++ {
		c.Produce(ctx, &kgo.Record{Topic: "t", Value: value}, func(_ *kgo.Record, err error) {
			if err != nil {
				failed.Store(&err)
			}
		})
	}
	err := c.Flush(ctx)
	if cause := failed.Load(); cause != nil {
		err = *cause
	}
	return float64(n) / time.Since(start).Seconds(), err
}
