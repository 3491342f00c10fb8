// Package control is the command odradek test-broker: what package odradektest gives a test in Go,
// for tests in other languages, over HTTP.
package control

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib/odradektest/internal/rig"
	"odradek/node/system"
)

const help = `Runs a broker for tests, or a cluster of them, in this process: on free ports of 127.0.0.1, with its
records in memory. Once it serves it prints one line:

  {"bootstrap":"127.0.0.1:40123","control":"http://127.0.0.1:40125/SECRET"}

A test breaks it by POST to control/VERB: docs/develop/test-broker.md has the verbs,
and the kits for pytest, JUnit and Node.
It ends when its standard input does, so a test run that is killed leaves nothing behind.
With ODRADEKTEST_BOOTSTRAP=HOST:PORT it starts no broker: the verbs act on that one, and faults are refused.
With ODRADEKTEST_RECORD=DIR its nodes record themselves below DIR, for odradek replay.`

// usage is a mistake in how the command was called.
type usage struct{ error }

func (usage) ExitCode() int { return 2 }

type flags struct {
	rig.Options
	topics, set []string
	ignoreStdin bool
}

// Command returns the command odradek test-broker.
func Command() *cobra.Command {
	var f flags
	cmd := &cobra.Command{
		Use:   "test-broker",
		Short: "Run a broker for tests: in memory, ready at once, broken on demand",
		Long:  help,
		Example: `  odradek test-broker --topic orders:3
  odradek test-broker --nodes 3 --port 9092 --ignore-stdin`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.read(args); err != nil {
				return usage{err}
			}
			ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
			defer stop()
			if !f.ignoreStdin {
				go func() {
					_, _ = io.Copy(io.Discard, cmd.InOrStdin())
					stop()
				}()
			}
			return run(ctx, f.Options, cmd.OutOrStdout())
		},
	}
	cmd.Flags().IntVar(&f.Nodes, "nodes", 1, "so many brokers")
	cmd.Flags().StringArrayVar(&f.topics, "topic", nil,
		"a topic to begin with, NAME or NAME:PARTITIONS; may be given again")
	cmd.Flags().StringArrayVar(&f.set, "set", nil, "configuration of the brokers, key=value; may be given again")
	cmd.Flags().BoolVar(&f.LikeProduction, "like-production", false,
		"without the settings by which tests need not wait")
	cmd.Flags().IntVar(&f.Port, "port", 0, "port of the first broker, the others' follow; 0: free ones")
	cmd.Flags().BoolVar(&f.ignoreStdin, "ignore-stdin", false, "run until a signal comes, whatever standard input does")
	return cmd
}

func (f *flags) read(args []string) (err error) {
	switch {
	case len(args) > 0:
		return fmt.Errorf("test-broker takes no argument: for a topic say --topic %s", args[0])
	case f.Nodes < 1 || f.Nodes > rig.NodesMax:
		return fmt.Errorf("--nodes %d: want 1 to %d", f.Nodes, rig.NodesMax)
	case f.Port < 0 || f.Port > 1<<16-f.Nodes:
		return fmt.Errorf("--port %d: want 0 to %d", f.Port, 1<<16-f.Nodes)
	}
	for _, text := range f.topics {
		name, count, given := strings.Cut(text, ":")
		n, err := strconv.ParseInt(strings.TrimSpace(count), 10, 32)
		if given && (err != nil || n < 1) {
			return fmt.Errorf("--topic %s: want NAME or NAME:PARTITIONS, as in orders:3", text)
		}
		f.Topics = append(f.Topics, rig.Topic{Name: strings.TrimSpace(name), Partitions: int32(n)})
	}
	f.Elsewhere = rig.Elsewhere()
	if f.Settings, err = rig.Pairs(f.set); err != nil {
		return err
	}
	if dir := strings.TrimSpace(os.Getenv("ODRADEKTEST_RECORD")); dir != "" {
		if err = os.MkdirAll(dir, 0o755); err == nil {
			f.Record, err = os.MkdirTemp(dir, "broker-")
		}
		if err != nil {
			return fmt.Errorf("ODRADEKTEST_RECORD: %w: name a folder that you may write to", err)
		}
	}
	return nil
}

// headerTime bounds how long the head of a request may take to come.
const headerTime = 10 * time.Second

// run serves until ctx ends.
func run(ctx context.Context, o rig.Options, out io.Writer) error {
	starting, cancel := context.WithTimeout(context.Background(), rig.Patience)
	defer cancel()
	if o.Elsewhere != "" { // that may take the whole minute, and whoever asked may be gone
		defer context.AfterFunc(ctx, cancel)()
	}
	c, err := rig.Start(starting, o)
	if system.AddressInUse(err) {
		return fmt.Errorf("%w: choose another --port, or none", err)
	} else if err != nil {
		return err
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return errors.Join(err, c.Close())
	}
	secret := "/" + rand.Text() // a page in a browser reaches this port, too
	server := &http.Server{Handler: newVerbs(c).at(secret), ReadHeaderTimeout: headerTime}
	go server.Serve(l)
	err = json.NewEncoder(out).Encode(map[string]string{"bootstrap": c.Addr(),
		"control": "http://" + l.Addr().String() + secret})
	if err == nil {
		<-ctx.Done()
	}
	return errors.Join(err, server.Close(), c.Close())
}
