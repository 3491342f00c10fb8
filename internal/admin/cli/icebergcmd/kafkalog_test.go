package icebergcmd_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/internal/services/iceberg/kafkalog"
	"odradek/internal/services/iceberg/rows"
	"odradek/internal/services/iceberg/writer"
)

func TestReadDetectsAChangedLog(t *testing.T) {
	l := start(t, 1)
	l.run("topic create t -p 1")
	l.run("produce t", "a", "b", "c")
	l.run("topic delete-records t --before 1 --yes")
	client, err := clientlib.New(l.clientConfig())
	l.check(err)
	defer client.Close()
	log := kafkalog.New(kafkalog.Config{Topic: "t",
		Sleep: func(_ context.Context, d int64) { time.Sleep(30 * time.Duration(d)) },
		Do: func(ctx context.Context, op proto.Operation) (kmsg.Response, error) {
			return client.Do(ctx, clientlib.Operation{Request: op.Request, Target: op.Target})
		}})
	_, err = log.Describe(t.Context())
	l.check(err)
	read := func(offset int64, epoch int32) (values string, err error) {
		_, err = log.Read(t.Context(), []writer.Position{{Offset: offset, Until: 2, LeaderEpoch: epoch}},
			func(r *rows.Record) error { values += string(r.Value); return nil })
		return values, err
	}
	if got, err := read(1, 0); got != "b" || err != nil {
		t.Errorf("offset 1: got %q and %v", got, err)
	}
	if _, err := read(0, 0); !errors.Is(err, writer.ErrOutOfRange) {
		t.Errorf("below the log start: got %v", err)
	}
	if _, err := read(1, 1); !errors.Is(err, writer.ErrLeaderChanged) {
		t.Errorf("in another leader epoch: got %v", err)
	}
	l.run("topic delete t")
	l.run("topic create t -p 1")
	l.run("produce t", "x", "y")
	if got, err := read(1, 0); err == nil {
		t.Errorf("read %q from a recreated topic", got)
	}
}
