// Atleastonce processes records and then commits their offsets. After a crash, some records are processed again, but
// none is skipped. This is correct for idempotent work, such as setting a value.
//
//	go run ./docs/examples/atleastonce -bootstrap 127.0.0.1:9092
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
	const changes = 4
	if err := example.Fill(ctx, bootstrap, "addresses", "Ada:London", "Grace:New York", "Ada:Ockham", "Grace:Arlington"); err != nil {
		return err
	}
	c, err := clientlib.New(clientlib.Config{Bootstrap: bootstrap})
	if err != nil {
		return err
	}
	defer c.Close()
	g, err := c.Group(clientlib.GroupConfig{ID: "directory", Topics: []string{"addresses"},
		Fetch: clientlib.ConsumerConfig{Reset: proto.ResetEarliest}})
	if err != nil {
		return err
	}
	city := map[string]string{}
	for seen := 0; seen < changes; {
		// Poll marks the previous records as processed. Their offsets are committed every 5 seconds.
		records, err := g.Poll(ctx)
		if err != nil {
			return err
		}
		for _, r := range records {
			city[string(r.Key)] = string(r.Value)
			seen++
		}
	}
	fmt.Fprintf(out, "Ada lives in %s, Grace in %s.\n", city["Ada"], city["Grace"])
	// Close commits the rest and leaves the group, so that other members need not wait for the session timeout.
	return g.Close(ctx)
}
