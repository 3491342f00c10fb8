// Exactlyonce reads orders and writes an invoice for each. One transaction contains both the invoices and the
// consumer's offsets, so each order gets exactly one invoice even if a process crashes.
//
//	go run ./docs/examples/exactlyonce -bootstrap 127.0.0.1:9092
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/docs/examples/internal/example"
)

func main() {
	bootstrap := flag.String("bootstrap", "127.0.0.1:9092", "brokers")
	flag.Parse()
	example.Main(*bootstrap, run)
}

func run(ctx context.Context, bootstrap string, out io.Writer) error {
	if err := errors.Join(example.Fill(ctx, bootstrap, "orders", "Ada:2 books", "Grace:1 lamp"), example.Fill(ctx, bootstrap, "invoices")); err != nil {
		return err
	}
	c, err := clientlib.New(clientlib.Config{Bootstrap: bootstrap})
	if err != nil {
		return err
	}
	defer c.Close()
	g, errGroup := c.Group(clientlib.GroupConfig{ID: "billing", Topics: []string{"orders"},
		Fetch: clientlib.ConsumerConfig{Reset: proto.ResetEarliest, ReadCommitted: true}})
	// Each process needs its own transactional ID, and keeps it across restarts.
	p, errProducer := c.NewProducer(clientlib.ProducerConfig{TransactionalID: "billing-1"})
	if err := errors.Join(errGroup, errProducer); err != nil {
		return err
	}
	working, stop := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { ended <- errors.Join(g.Process(working, p, bill), g.Close(ctx)); stop() }()
	err = example.ReadCommitted(working, bootstrap, "invoices", 2, func(r *clientlib.Consumed) { fmt.Fprintf(out, "%s: %s\n", r.Key, r.Value) })
	stop()
	if failed := <-ended; !errors.Is(failed, context.Canceled) {
		return failed
	}
	return err
}

func bill(ctx context.Context, t *clientlib.Txn, orders []clientlib.Consumed) error {
	for _, o := range orders {
		invoice := fmt.Appendf(nil, "invoice for %s", o.Value)
		err := t.Produce(ctx, &clientlib.Message{Topic: "invoices", Key: o.Key, Value: invoice}, nil)
		if err != nil {
			return err // Process aborts the transaction, and retries it if the error is retriable.
		}
	}
	return nil
}
