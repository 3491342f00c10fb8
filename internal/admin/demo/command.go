// Package demo implements the command odradek demo: three brokers in memory, a stream of sample orders, a consumer
// group, and a guided tour in the console's live view. The producer and the consumers are ordinary Kafka clients, and
// the picture shows only what the brokers report.
//
// Start reading at Command. tour.go has the steps and their buttons. See design record 127.
package demo

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/admin/console"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/system"
	"odradek/internal/base/weborigin"
)

const (
	highestPort       = 1<<16 - brokerCount // for the first broker
	readHeaderTimeout = 10 * time.Second
)

// Command returns the command odradek demo.
func Command() *cobra.Command {
	var listen string
	var port int
	cmd := &cobra.Command{
		Use: "demo", Short: "Run a temporary cluster with a guided tour of Kafka's concepts",
		Long: "Start three brokers, a producer of sample orders and a consumer group, and print the URL of a guided " +
			"tour. The tour shows keys, offsets, batches, rebalances, replicas and delivery guarantees on the " +
			"running cluster. Any Kafka client can connect to the brokers.\n\n" +
			"The demo listens only on loopback addresses and keeps its data in memory. Press Ctrl-C to stop it.",
		Example: "  odradek demo\n  odradek demo --port 9092 --listen 127.0.0.1:8080",
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) > 0:
				return subcommand.Usagef("demo takes no arguments, but got %q", args[0])
			case port < 0 || port > highestPort:
				return subcommand.Usagef("invalid --port %d: expected 0 to %d", port, highestPort)
			case !weborigin.Loopback(listen):
				return subcommand.Usagef("invalid --listen %s: use a loopback address such as 127.0.0.1:8080, "+
					"because anyone who can reach the demo controls it", listen)
			}
			ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
			defer stop()
			context.AfterFunc(ctx, stop) // a second signal ends the process at once
			if err := run(ctx, cmd, listen, port); ctx.Err() == nil {
				return err
			}
			return nil
		},

		Annotations: cmdclass.Routine.Annotations(),
	}
	cmd.Flags().StringVar(&listen, "listen", "127.0.0.1:0",
		"loopback address of the web page, as HOST:PORT; port 0 selects a free port")
	cmd.Flags().IntVar(&port, "port", 0,
		"port of the first broker; the other two use the following ports (default: free ports)")
	return cmd
}

// run serves the demo until ctx ends.
func run(ctx context.Context, cmd *cobra.Command, listen string, port int) error {
	l, err := net.Listen("tcp", listen)
	if err != nil {
		return fmt.Errorf("%w: choose another --listen address, or omit it to use a free port", err)
	}
	defer l.Close()
	d, err := start(ctx, port)
	if system.AddressInUse(err) {
		return fmt.Errorf("%w: choose another --port, or omit it to use free ports", err)
	} else if err != nil {
		return err
	}
	defer d.close()
	pages, err := console.New(console.Options{Cluster: clientlib.Config{Bootstrap: d.brokers.Addr()},
		Bootstrap: d.brokers.Addr(), Name: "demo", Color: "teal", Tour: d, Refuse: rejectRemote,
		Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		return err
	}
	defer pages.Close()
	fmt.Fprintf(cmd.ErrOrStderr(), "odradek: Kafka clients can connect to %s\n"+
		"odradek: open this page for the tour, and press Ctrl-C here to stop\n", d.brokers.Addr())
	fmt.Fprintf(cmd.OutOrStdout(), "http://%s%s\n", l.Addr(), console.TourPath)
	server := &http.Server{Handler: pages, ReadHeaderTimeout: readHeaderTimeout}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// rejectRemote rejects requests through a proxy, and those of a website whose name resolves to a loopback address.
func rejectRemote(r *http.Request) string {
	if !weborigin.Local(r) {
		return "the demo accepts only local requests: open the URL that odradek demo printed"
	}
	return ""
}
