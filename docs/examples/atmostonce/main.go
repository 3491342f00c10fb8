// Atmostonce commits offsets before it processes the records. After a crash, some records may be skipped, but none is
// processed twice. The example sends reminders, where a duplicate is worse than a missing one.
//
//	go run ./docs/examples/atmostonce -bootstrap 127.0.0.1:9092
package main

import (
	"context"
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
	const reminders = 3
	if err := example.Fill(ctx, bootstrap, "reminders", "Ada", "Brendan", "Grace"); err != nil {
		return err
	}
	c, err := clientlib.New(clientlib.Config{Bootstrap: bootstrap})
	if err != nil {
		return err
	}
	defer c.Close()
	g, err := c.Group(clientlib.GroupConfig{ID: "mailers", Topics: []string{"reminders"}, AutoCommit: -1,
		Fetch: clientlib.ConsumerConfig{Reset: proto.ResetEarliest}})
	if err != nil {
		return err
	}
	for sent := 0; sent < reminders; {
		records, err := g.Poll(ctx)
		if err != nil {
			return err
		}
		if err := g.Commit(ctx); err != nil { // If the commit fails, send no reminders.
			return err
		}
		for _, r := range records {
			fmt.Fprintf(out, "Dear %s, your books are due.\n", r.Value)
			sent++
		}
	}
	return g.Close(ctx)
}
