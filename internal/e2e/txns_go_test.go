package e2e

import (
	"fmt"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kadm"
)

// Each client runs six transactions, and alternately commits and aborts them. In each, it produces three records and
// commits an offset for the group that has the client's name.
const txnRounds, txnRecords = 6, 3

// wantTxnResults checks the records and the offset that such a client leaves.
func wantTxnResults(t *testing.T, n *node, name string) {
	t.Helper()
	want := map[string]int{}
	for i := 0; i < txnRounds; i += 2 {
		for k := range txnRecords {
			want[fmt.Sprint(i, ".", k)] = 1
		}
	}
	ctx := deadline(t, time.Minute)
	wantCommittedValues(ctx, t, []string{n.address}, name, want)
	offsets, err := kadm.NewClient(client(t, n)).FetchOffsets(ctx, name)
	if err != nil {
		t.Fatal(err)
	}
	if at, ok := offsets.Lookup("numbers", 0); !ok || at.At != txnRounds-1 {
		t.Errorf("the group's offset is %+v, want %d", at, txnRounds-1)
	}
}

func TestSaramaTransactions(t *testing.T) {
	t.Parallel()
	n := start(t)
	createTopic(t, client(t, n), "sarama", 1)
	createTopic(t, client(t, n), "numbers", 1)
	cfg := saramaConfig()
	cfg.Producer.Idempotent, cfg.Producer.Transaction.ID = true, "sarama"
	p, err := sarama.NewSyncProducer([]string{n.address}, cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	for i := range txnRounds {
		if err := p.BeginTxn(); err != nil {
			t.Fatal(err)
		}
		for k := range txnRecords {
			if _, _, err := p.SendMessage(&sarama.ProducerMessage{Topic: "sarama", Value: sarama.StringEncoder(fmt.Sprint(i, ".", k))}); err != nil {
				t.Fatalf("transaction %d: %v", i, err)
			}
		}
		if err := p.AddOffsetsToTxn(map[string][]*sarama.PartitionOffsetMetadata{"numbers": {{Partition: 0, Offset: int64(i + 1)}}}, "sarama"); err != nil {
			t.Fatalf("transaction %d: %v", i, err)
		}
		end := p.CommitTxn
		if i%2 == 1 {
			end = p.AbortTxn
		}
		if err := end(); err != nil {
			t.Fatalf("transaction %d: %v", i, err)
		}
	}
	wantTxnResults(t, n, "sarama")
}

// TestOutsideAiokafkaTransactions runs the same transactions with aiokafka.
func TestOutsideAiokafkaTransactions(t *testing.T) {
	program := python(t, "aio_transactions.py")
	n := start(t)
	createTopic(t, client(t, n), "aiokafka", 1)
	createTopic(t, client(t, n), "numbers", 1)
	if out, err := program.command(t, n.address, fmt.Sprint(txnRounds), fmt.Sprint(txnRecords)).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, tail(string(out), 4000))
	}
	wantTxnResults(t, n, "aiokafka")
}
