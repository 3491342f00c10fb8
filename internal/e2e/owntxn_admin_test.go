package e2e

import (
	"context"
	"errors"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/record"
	"odradek/internal/e2e/brokers"
)

// TestOwnTransactionTools lists and aborts open and hanging transactions on Apache Kafka with odradek txn.
func TestOwnTransactionTools(t *testing.T) {
	kafka, err := brokers.StartKafka(java(t), t.TempDir(), map[string]string{"auto.create.topics.enable": "false", "transaction.partition.verification.enable": "false"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(kafka.End)
	setTransactionVersion(t, kafka.Address, 1) // transactions cannot hang in protocol v2
	t.Run("open", func(t *testing.T) { openTxnTools(t, kafka.Address) })
	t.Run("hanging", func(t *testing.T) { hangingTxnTools(t, kafka.Address) })
}

// txnTool runs odradek txn, and returns its stdout, stderr and exit code.
func txnTool(t *testing.T, address string, args ...string) (out, stderr string, code int) {
	t.Helper()
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	var failed strings.Builder
	cmd := exec.CommandContext(deadline(t, time.Minute), path,
		append([]string{"txn"}, append(args, "--bootstrap", address)...)...)
	cmd.Stderr = &failed
	result, err := cmd.Output()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return strings.TrimRight(string(result), "\n"), failed.String(), cmd.ProcessState.ExitCode()
}

func openTxnTools(t *testing.T, address string) {
	ctx := deadline(t, time.Minute)
	topic := createFilledTopic(t, address, "open", 2, 0)
	p := txnProducer(t, address, topic, time.Minute)
	txn := beginTxn(t, ctx, p)
	produceInTxn(t, ctx, txn, topic, 1, "open")
	if err := p.Flush(ctx); err != nil {
		t.Fatal(err)
	}
	if out, _, _ := txnTool(t, address, "list", "--state", "Ongoing"); !strings.HasPrefix(out, topic+"\tOngoing\t") ||
		!strings.HasSuffix(out, "\t"+topic+"(1)\t1\t-") || strings.Contains(out, "\n") {
		t.Errorf("list: %q", out)
	}
	if out, _, _ := txnTool(t, address, "describe", topic); !strings.Contains(out, topic+"(1)\t"+address) {
		t.Errorf("describe: %q", out)
	}
	if out, stderr, code := txnTool(t, address, "abort", topic); code != 0 || out != topic {
		t.Errorf("abort: %q, %q, exit code %d", out, stderr, code)
	}
	if err := txn.Commit(ctx); !errors.Is(err, clientlib.ErrFenced) {
		t.Errorf("Commit of an aborted transaction: %v", err)
	}
	if _, stderr, code := txnTool(t, address, "abort", topic); code != 1 ||
		!strings.Contains(stderr, "no transaction that can be aborted") {
		t.Errorf("abort without an open transaction: %q, exit code %d", stderr, code)
	}
	if _, stderr, code := txnTool(t, address, "describe", "nobody"); code != 5 ||
		!strings.Contains(stderr, "odradek txn list") {
		t.Errorf("describe of an unknown ID: %q, exit code %d", stderr, code)
	}
}

func hangingTxnTools(t *testing.T, address string) {
	ctx := deadline(t, time.Minute)
	topic := createFilledTopic(t, address, "hanging", 1, 3)
	createHangingTxn(t, ctx, address, topic)
	if out, _, _ := txnTool(t, address, "find-hanging", "--topic", topic); out != "" {
		t.Errorf("a new transaction is reported as hanging: %q", out)
	}
	out, _, _ := txnTool(t, address, "find-hanging", "--topic", topic, "--older-than", "0s")
	_, command, found := strings.Cut(out, "odradek txn ")
	if !found {
		t.Fatalf("find-hanging: %q", out)
	}
	if _, stderr, code := txnTool(t, address, "abort", "--topic", topic, "--partition", "0", "--start-offset",
		"1"); code != 5 {
		t.Errorf("abort at a wrong offset: %q, exit code %d", stderr, code)
	}
	if out, stderr, code := txnTool(t, address, strings.Fields(command)...); code != 0 || out != topic+"\t0\t3" {
		t.Errorf("abort: %q, %q, exit code %d", out, stderr, code)
	}
	result, err := newClientlibClient(t, address).Admin().Producers(ctx, clientlib.TopicPartition{Topic: topic})
	if err != nil || slices.ContainsFunc(result, func(p clientlib.ActiveProducer) bool { return p.TxnStart >= 0 }) {
		t.Errorf("the transaction is still open: %+v, %v", result, err)
	}
}

// createHangingTxn writes a record of a transaction that its coordinator does not know of, as a delayed request would.
func createHangingTxn(t *testing.T, ctx context.Context, address, topic string) {
	t.Helper()
	c := newClientlibClient(t, address)
	id := topic
	init := kmsg.NewPtrInitProducerIDRequest()
	init.TransactionalID, init.TransactionTimeoutMillis, init.ProducerID, init.ProducerEpoch = &id, 60_000, -1, -1
	resp, err := c.Do(ctx, clientlib.Operation{Request: init, Target: proto.Coordinator(proto.TxnCoordinator, id)})
	if err != nil {
		t.Fatal(err)
	}
	producer := resp.(*kmsg.InitProducerIDResponse)
	spec := record.PlainSpec(record.AttrTransactional)
	spec.ProducerID, spec.ProducerEpoch, spec.BaseSequence = record.ProducerID(producer.ProducerID), producer.ProducerEpoch, 0
	var b record.Builder
	b.Reset(spec)
	b.Append(record.UnixMillis(time.Now().UnixMilli()), nil, []byte("late"), nil)
	batch, err := b.Build(nil)
	if err != nil {
		t.Fatal(err)
	}
	produce := kmsg.NewPtrProduceRequest()
	produce.TransactionID, produce.Acks, produce.TimeoutMillis = &id, -1, 10_000
	produce.Topics = []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.Data}}}}
	resp, err = c.Do(ctx, clientlib.Operation{Request: produce, Target: proto.Leader(topic, 0), MaxVersion: 11})
	if err != nil {
		t.Fatal(err)
	}
	if code := resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode; code != 0 {
		t.Fatal("the produce request was rejected with ", code)
	}
}
