// Commits shows three ways to commit offsets manually: for all partitions, for one partition with metadata, and
// asynchronously.
//
//	go run ./docs/examples/commits -bootstrap 127.0.0.1:9092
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
	if err := example.Fill(ctx, bootstrap, "payments", "a:10", "b:20", "c:30", "d:40"); err != nil {
		return err
	}
	c, err := clientlib.New(clientlib.Config{Bootstrap: bootstrap})
	if err != nil {
		return err
	}
	defer c.Close()
	g, err := c.Group(clientlib.GroupConfig{ID: "ledger", Topics: []string{"payments"}, AutoCommit: -1,
		Fetch: clientlib.ConsumerConfig{Reset: proto.ResetEarliest}})
	if err != nil {
		return err
	}
	records, err := g.Poll(ctx)
	if err != nil {
		return err
	}
	second := clientlib.After(&records[1]) // Commit up to and including this record, with metadata.
	second.Metadata = "30 in all"
	failed := g.Commit(ctx, second)
	committed, err := g.Committed(ctx)
	if err = errors.Join(failed, err); err != nil {
		return err
	}
	fmt.Fprintf(out, "goes on at %d: %s\n", committed[0].Offset, committed[0].Metadata)
	done := make(chan error, 1)
	// Commit everything that Poll has returned.
	g.CommitAsync(func(_ []clientlib.CommitOffset, err error) { done <- err })
	if err := errors.Join(<-done, g.Commit(ctx), g.Close(ctx)); err != nil { // Commit does the same, but waits.
		return err
	}
	if committed, err = c.Admin().GroupOffsets(ctx, "ledger"); err == nil {
		fmt.Fprintf(out, "goes on at %d\n", committed[0].Offset)
	}
	return err
}
