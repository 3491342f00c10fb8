// Commits shows the ways to commit by hand: all, single partitions with a note, and without waiting.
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
	second := clientlib.After(&records[1]) // up to and with this record, with a note for who looks later
	second.Metadata = "30 in all"
	failed := g.Commit(ctx, second)
	committed, err := g.Committed(ctx)
	if err = errors.Join(failed, err); err != nil {
		return err
	}
	fmt.Fprintf(out, "goes on at %d: %s\n", committed[0].Offset, committed[0].Metadata)
	told := make(chan error, 1)
	g.CommitAsync(func(_ []clientlib.CommitOffset, err error) { told <- err }) // all that Poll has returned
	if err := errors.Join(<-told, g.Commit(ctx), g.Close(ctx)); err != nil {   // the same, and waits
		return err
	}
	if committed, err = c.Admin().GroupOffsets(ctx, "ledger"); err == nil {
		fmt.Fprintf(out, "goes on at %d\n", committed[0].Offset)
	}
	return err
}
