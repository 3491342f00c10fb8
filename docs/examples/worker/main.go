// Worker processes jobs from a work queue. Start as many copies as you need.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strconv"

	"odradek/clientlib"
)

func main() {
	bootstrap := flag.String("bootstrap", "127.0.0.1:9092", "brokers")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, *bootstrap); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, bootstrap string) error {
	client, err := clientlib.New(clientlib.Config{Bootstrap: bootstrap})
	if err != nil {
		return err
	}
	defer client.Close()
	queue, err := client.Share(clientlib.ShareConfig{ID: "workers", Topics: []string{"jobs"}})
	if err != nil {
		return err
	}
	if err = queue.Process(ctx, 8, handle); errors.Is(err, context.Canceled) {
		err = nil
	}
	return errors.Join(err, queue.Close(context.Background()))
}

// handle accepts a job by returning nil. ErrReject rejects it, and any other error causes a retry.
func handle(_ context.Context, job *clientlib.Delivery) error {
	n, err := strconv.Atoi(string(job.Record.Value))
	if err != nil {
		return clientlib.ErrReject
	}
	_, err = fmt.Printf("%d squared is %d (attempt %d)\n", n, n*n, job.Count)
	return err
}
