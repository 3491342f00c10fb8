package main

import (
	"bytes"
	"context"
	"os"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/odradektest"
	"odradek/docs/examples/internal/example"
)

func TestWorkerFinishesAllJobs(t *testing.T) {
	ctx, stop := context.WithTimeout(t.Context(), 2*time.Minute)
	defer stop()
	addr := odradektest.Start(t).Addr()
	must(t, example.Fill(ctx, addr, "jobs", "a:3", "b:oops", "c:4"))
	client, err := clientlib.New(clientlib.Config{Bootstrap: addr})
	must(t, err)
	defer client.Close()
	must(t, client.Admin().AlterConfigs(ctx, clientlib.GroupResource("workers"), false,
		clientlib.ConfigChange{Name: "share.auto.offset.reset", Op: clientlib.ConfigSet, Value: "earliest"}))
	ended := make(chan error, 1)
	go func() { ended <- run(ctx, addr) }()
	for finished := int64(0); finished != 3; time.Sleep(10 * time.Millisecond) {
		must(t, ctx.Err())
		offsets, _ := client.Admin().ShareOffsets(ctx, "workers")
		finished = 0
		for _, o := range offsets {
			finished += max(o.StartOffset, 0)
		}
	}
	stop()
	must(t, <-ended)
}

func TestManualShowsThisProgram(t *testing.T) {
	program, err := os.ReadFile("main.go")
	must(t, err)
	page, err := os.ReadFile("../../develop/share-groups.md")
	must(t, err)
	if !bytes.Contains(page, program) {
		t.Error("copy main.go into docs/develop/share-groups.md")
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
