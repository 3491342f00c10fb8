// Package control implements the command odradek test-broker. It offers the features of package odradektest over HTTP,
// for tests in other languages. Start reading at Command. The endpoints are in verbs.go and rules.go.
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
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/system"
)

const help = "Run an in-memory broker or cluster for tests, on free ports of 127.0.0.1. When the broker is ready, " +
	"the command prints one line:\n\n" +
	"  {\"bootstrap\":\"127.0.0.1:40123\",\"control\":\"http://127.0.0.1:40125/SECRET\"}\n\n" +
	"To inject faults, send POST requests to the control URL followed by /VERB. The verbs and the kits for pytest, " +
	"JUnit and Node are described in docs/develop/test-broker.md.\n\n" +
	"The command exits when its standard input is closed, so a killed test run leaves no process behind.\n\n" +
	"If ODRADEKTEST_BOOTSTRAP=HOST:PORT is set, the command starts no broker. The verbs then act on the broker at " +
	"that address, and fault injection is rejected. If ODRADEKTEST_RECORD=DIR is set, the nodes write flight " +
	"recordings under DIR for odradek replay."

// usage is an error in the command line.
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
		Short: "Run an in-memory broker with fault injection for tests",
		Long:  help,
		Args:  cobra.ArbitraryArgs, // read explains a stray argument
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

		Annotations: cmdclass.Routine.Annotations(),
	}
	f.add(cmd, 1)
	cmd.Flags().BoolVar(&f.ignoreStdin, "ignore-stdin", false,
		"keep running after standard input is closed, until a signal arrives")
	cmd.AddCommand(sweepCommand())
	return cmd
}

// add declares the flags that describe the cluster.
func (f *flags) add(cmd *cobra.Command, nodes int) {
	cmd.Flags().IntVar(&f.Nodes, "nodes", nodes, "number of brokers")
	cmd.Flags().StringArrayVar(&f.topics, "topic", nil,
		"topic to create at start-up, as NAME or NAME:PARTITIONS (repeatable)")
	cmd.Flags().StringArrayVar(&f.set, "set", nil, "broker config as key=value (repeatable)")
	cmd.Flags().BoolVar(&f.LikeProduction, "like-production", false,
		"use the production defaults instead of the settings that speed up tests")
	cmd.Flags().BoolVar(&f.Registry, "registry", false,
		"serve the schema registry on a free port, and print its URL in the field \"registry\"")
	cmd.Flags().IntVar(&f.Port, "port", 0,
		"port of the first broker; other brokers use the following ports (default: free ports)")
}

// readCluster checks the flags that describe the cluster.
func (f *flags) readCluster() (err error) {
	switch {
	case f.Nodes < 1 || f.Nodes > rig.NodesMax:
		return fmt.Errorf("invalid --nodes %d: expected 1 to %d", f.Nodes, rig.NodesMax)
	case f.Port < 0 || f.Port > 1<<16-f.Nodes:
		return fmt.Errorf("invalid --port %d: expected 0 to %d", f.Port, 1<<16-f.Nodes)
	}
	for _, text := range f.topics {
		name, count, given := strings.Cut(text, ":")
		n, err := strconv.ParseInt(strings.TrimSpace(count), 10, 32)
		if given && (err != nil || n < 1) {
			return fmt.Errorf("invalid --topic %s: expected NAME or NAME:PARTITIONS, such as orders:3", text)
		}
		f.Topics = append(f.Topics, rig.Topic{Name: strings.TrimSpace(name), Partitions: int32(n)})
	}
	f.External = rig.External()
	f.Settings, err = rig.Pairs(f.set)
	return err
}

func (f *flags) read(args []string) (err error) {
	if len(args) > 0 {
		return fmt.Errorf("test-broker takes no arguments: to create a topic, use --topic %s", args[0])
	}
	if err := f.readCluster(); err != nil {
		return err
	}
	if dir := strings.TrimSpace(os.Getenv("ODRADEKTEST_RECORD")); dir != "" {
		if err = os.MkdirAll(dir, 0o755); err == nil {
			f.Record, err = os.MkdirTemp(dir, "broker-")
		}
		if err != nil {
			return fmt.Errorf("ODRADEKTEST_RECORD: %w: specify a writable directory", err)
		}
	}
	return nil
}

// readHeaderTimeout limits the time to receive the headers of a request.
const readHeaderTimeout = 10 * time.Second

// run starts the cluster and serves the control API until ctx ends.
func run(ctx context.Context, o rig.Options, out io.Writer) error {
	startCtx, cancel := context.WithTimeout(context.Background(), rig.Timeout)
	defer cancel()
	if o.External != "" { // this can take a minute, so stop if the caller exits
		defer context.AfterFunc(ctx, cancel)()
	}
	c, err := rig.Start(startCtx, o)
	if system.AddressInUse(err) {
		return fmt.Errorf("%w: choose another --port, or omit it to use free ports", err)
	} else if err != nil {
		return err
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return errors.Join(err, c.Close())
	}
	secret := "/" + rand.Text() // a web page could otherwise post to this port
	server := &http.Server{Handler: newVerbs(c).handler(secret), ReadHeaderTimeout: readHeaderTimeout}
	go server.Serve(l)
	addresses := map[string]string{"bootstrap": c.Addr(), "control": "http://" + l.Addr().String() + secret}
	if url, _, err := c.Registry(); err == nil {
		addresses["registry"] = url
	}
	err = json.NewEncoder(out).Encode(addresses)
	if err == nil {
		<-ctx.Done()
	}
	return errors.Join(err, server.Close(), c.Close())
}
