package cli

import (
	"os"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
)

// newQueueShell returns a shell with three records in the topic orders, and a share group that has a dead-letter topic.
func newQueueShell(t *testing.T, configs string) schemaShell {
	s := newSchemaShell(t)
	s.run("topic create dlq.orders -c errors.deadletterqueue.group.enable=true", 0)
	s.run("config alter --group w errors.deadletterqueue.topic.name=dlq.orders "+configs, 0)
	s.run("produce orders -k : -H trace=7 < a:1\nb:2\nc:3\n", 0)
	return s
}

func (s schemaShell) prints(line, want string) {
	s.Helper()
	if got := s.run(line, 0); got != want {
		s.Errorf("%s printed %q, want %q", line, got, want)
	}
}

func (s schemaShell) await(line, want string) {
	s.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		if got := s.run(line, 0); strings.Contains(got, want) {
			return
		} else if s.Failed() || time.Now().After(deadline) {
			s.Fatalf("%s printed %q, want %q", line, got, want)
		}
	}
}

func TestShareGroupCommands(t *testing.T) {
	s := newQueueShell(t, "")
	const reset = "group reset-offsets w --share --to-earliest --execute --topic orders"
	if got := s.run("consume orders --share w", 0, "odradek "+reset); got != "" {
		t.Errorf("a group that starts at the log end received %q", got)
	}
	s.prints(reset, "w\torders\t0\t3\t0\n")
	s.prints("consume orders --share w --ack release", "1\n2\n3\n")
	s.prints("consume orders --share w -n 1", "1\n")
	s.run("group describe w", 0, "w\torders\t0\t1\t2\t0\t0\t")
	s.run("group describe --all-groups", 0, "w\torders\t0\t1\t3\t2\t")
	s.run("group describe w -o json", 0, `"type": "share"`, `"acquired": 0`)
	s.prints("group list --type share --lag", "w\tshare\tEmpty\t1\t2\n")
	s.prints("group reset-offsets w --all-topics --shift-by 1 --execute", "w\torders\t0\t1\t2\n")
	s.prints("consume orders --share w", "3\n")
	s.run("group delete-offsets w --topic orders:0", exitUsage, "whole topics")
	s.run("group delete-offsets w --topic orders", 0)
	s.prints("group describe w", "")
	s.run("group delete w", 0)
	s.prints(reset, "w\torders\t0\t-\t0\n")
	s.run("group list", 0, "w\tshare")
	for _, flags := range []string{"--ack reject", "--share w --ack drop", "--share w -g g", "--share w -p 0",
		"--share w --from 1", "--share="} {
		s.run("consume orders "+flags, exitUsage)
	}
}

func TestRedrive(t *testing.T) {
	for _, copies := range []string{"true", "false"} {
		s := newQueueShell(t, "share.auto.offset.reset=earliest errors.deadletterqueue.copy.record.enable="+copies)
		s.run("consume orders --share w --ack reject", 0)
		s.await("group describe w", "w\torders\t0\t3\t0\t")
		s.run("group redrive w --to missing", exitNotFound)
		s.run("group redrive w --to dlq.orders", exitFailed, "choose another target")
		s.prints("group redrive w --dry-run", "w\tdlq.orders\t3\t0\n")
		s.run("group redrive w", 0, "w\tdlq.orders\t3\t0\n", "all groups")
		s.prints("group redrive w", "w\tdlq.orders\t0\t0\n")
		s.prints("consume orders --share w -f %o,%k,%v,%h{%k=%v};", "3,a,1,trace=7;4,b,2,trace=7;5,c,3,trace=7;")
	}
}

func TestRedriveReportsWhatItCannotRepublish(t *testing.T) {
	s := newQueueShell(t, "share.auto.offset.reset=earliest")
	s.run("group redrive other", exitFailed, "no dead-letter topic")
	s.run("consume orders --share w --ack reject", 0)
	s.await("group describe w", "w\torders\t0\t3\t0\t")
	s.run("topic create small -c max.message.bytes=20", 0)
	s.run("group redrive w --to small", exitFailed) // the redrive keeps its position
	client, err := clientlib.New(clientlib.Config{Bootstrap: os.Getenv(bootstrapVariable)})
	if err == nil {
		defer client.Close()
		_, err = client.Admin().DeleteRecords(t.Context(),
			clientlib.DeleteTo{TopicPartition: clientlib.TopicPartition{Topic: "orders"}, Offset: 1})
	}
	if err != nil {
		t.Fatal(err)
	}
	const forged = "produce dlq.orders -H __dlq.errors.topic=small -H __dlq.errors.partition=0 " +
		"-H __dlq.errors.offset=0 -H __dlq.errors.group="
	s.run(forged+"w < x\n", 0)
	s.run(forged+"other < x\n", 0)
	s.run("group redrive w", exitFailed, "w\tdlq.orders\t2\t2\n", "offset 0 of orders-0 no longer exists",
		`does not consume partition 0 of "small"`)
	s.prints("consume orders --from 3", "2\n3\n")
}

func TestHealthReportsDeadLetters(t *testing.T) {
	for setting, want := range map[string]string{
		" odradek.share.dlq.required=false": "has dropped 3", "": "cannot write 3",
	} {
		s := newQueueShell(t, "share.auto.offset.reset=earliest"+setting)
		s.run("topic delete dlq.orders", 0)
		s.run("consume orders --share w --ack reject -n 3", 0)
		s.await("cluster health -o json", "share group w "+want+" dead letters")
	}
}
