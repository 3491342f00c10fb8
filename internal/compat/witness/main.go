// Command witness fills a cluster, and says what a cluster holds.
//
//	witness fill -bootstrap HOST:PORT [-replicas N]    topics of every kind, records in every codec, configurations
//	witness more -bootstrap HOST:PORT -round TEXT      a few records more for each topic
//	witness await -bootstrap HOST:PORT                 until every replica is in sync
//	witness read -bootstrap HOST:PORT                  everything, one line each
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"time"

	"odradek/clientlib"
)

// timeout is for all that one call does.
const timeout = 90 * time.Second

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "witness:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) == 0 {
		return fmt.Errorf("expected a command: fill, more, await or read")
	}
	flags := flag.NewFlagSet(args[0], flag.ContinueOnError)
	bootstrap := flags.String("bootstrap", "127.0.0.1:9092", "brokers")
	replicas := flags.Int("replicas", 1, "replication factor")
	round := flags.String("round", "more", "text for the keys and values of the produced records")
	if err := flags.Parse(args[1:]); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	// A client has one producer, and each codec wants its own.
	connect := func() (*clientlib.Client, error) {
		return clientlib.New(clientlib.Config{Bootstrap: *bootstrap, ClientID: "witness", Timeout: timeout})
	}
	c, err := connect()
	if err != nil {
		return err
	}
	defer c.Close()
	switch args[0] {
	case "fill":
		return fill(ctx, c, connect, int16(*replicas))
	case "more":
		return more(ctx, c, *round)
	case "await":
		return await(ctx, c)
	case "read":
		return read(ctx, c, os.Stdout)
	}
	return fmt.Errorf("unknown command %s: expected fill, more, await or read", args[0])
}
