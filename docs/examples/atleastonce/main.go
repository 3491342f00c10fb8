// Atleastonce works on records and then commits: after a crash some are worked on again, and none is
// left out. Work that can be repeated, such as setting a value, comes out right so.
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
	lives := map[string]string{}
	for seen := 0; seen < changes; {
		records, err := g.Poll(ctx) // says that the records before are dealt with: every 5 s that is committed
		if err != nil {
			return err
		}
		for _, r := range records {
			lives[string(r.Key)] = string(r.Value)
			seen++
		}
	}
	fmt.Fprintf(out, "Ada lives in %s, Grace in %s.\n", lives["Ada"], lives["Grace"])
	return g.Close(ctx) // commits the rest, and leaves: others need not wait until the session ends
}
