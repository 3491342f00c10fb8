package availability

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"odradek/internal/e2e/ledger"
)

// application is a running MatrixWorker, and its ledger. Its group has the name of its variant.
type application struct {
	variant
	topics [2]string
	log    string // the path of the file with its output
	input  io.Writer
	exited chan struct{}

	mu     sync.Mutex
	ledger *ledger.Ledger // use account
}

func newApplication(v variant) *application {
	topics := [2]string{keptTopic: v.String() + "-kept", changedTopic: v.String() + "-changed"}
	return &application{variant: v, topics: topics, exited: make(chan struct{}), ledger: ledger.New(topics[keptTopic])}
}

// start runs the worker until the cluster closes.
func (a *application) start(c *cluster, metadataAge time.Duration) error {
	a.log = filepath.Join(c.dir, a.String()+".log")
	log, err := os.Create(a.log)
	if err != nil {
		return err
	}
	c.onClose(func() { _ = log.Close() })
	args := []string{strings.Join(c.addresses(), ","), a.mode, fmt.Sprint(metadataAge.Milliseconds()), a.String()}
	cmd := exec.Command(a.command[0], slices.Concat(a.command[1:], args, a.topics[:])...)
	cmd.Env = append(os.Environ(), "TMPDIR="+c.dir)
	input, output, err := startPiped(cmd)
	if err != nil {
		return err
	}
	a.input = input
	go func() {
		defer close(a.exited)
		for lines := bufio.NewScanner(io.TeeReader(output, log)); lines.Scan(); {
			a.account(func(l *ledger.Ledger) { enter(l, lines.Text(), time.Now()) })
		}
		err := cmd.Wait()
		a.account(func(l *ledger.Ledger) { l.Error(fmt.Sprint("the application has exited: ", err)) })
	}()
	c.onClose(func() {
		_ = cmd.Process.Kill() // fails if the worker has exited
		<-a.exited
	})
	return nil
}

func (a *application) running() bool {
	select {
	case <-a.exited:
		return false
	default:
		return true
	}
}

func (a *application) account(use func(*ledger.Ledger)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	use(a.ledger)
}

// send makes the worker send a record to each of its first topics.
func (a *application) send(number, key, topics int) {
	a.account(func(l *ledger.Ledger) {
		for _, topic := range a.topics[:topics] {
			l.Send(ledger.Record{Topic: topic, Number: number}, time.Now())
		}
	})
	_, _ = fmt.Fprintln(a.input, number, key, topics) // if the worker has exited, the ledger shows the records as stuck
}

// enter records a line of a worker's output. It ignores the log messages of the client libraries.
func enter(l *ledger.Ledger, line string, now time.Time) {
	verb, rest, _ := strings.Cut(line, " ")
	topic, details, _ := strings.Cut(rest, " ")
	value, message, _ := strings.Cut(details, " ")
	switch record, sent := identify(l, topic, value); {
	case verb == "@error":
		l.Error(rest)
	case !strings.HasPrefix(verb, "@") || value == endMarker:
	case verb == "@acknowledged" && sent:
		l.Acknowledge(record, now)
	case verb == "@failed" && sent:
		l.Fail(record, now, message)
	case verb == "@read" && sent:
		l.Read(record, now)
	default:
		l.Error("unexpected output: " + line)
	}
}

func identify(l *ledger.Ledger, topic, value string) (record ledger.Record, sent bool) {
	number, err := strconv.Atoi(value)
	record = ledger.Record{Topic: topic, Number: number}
	return record, err == nil && l.Sent(record)
}
