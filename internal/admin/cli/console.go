package cli

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/core/config"
	"odradek/disk/object/connect"
	"odradek/internal/admin/console"
	"odradek/internal/admin/restore"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/weborigin"
)

// Console returns the command `odradek console`.
func Console() *cobra.Command {
	var listen, name, color string
	var readOnly bool
	var connection console.Connection
	var backup restore.Source
	cmd := onCluster(&cobra.Command{
		Use: "console", Short: "Run the web console for any Kafka-compatible cluster",
		Long: "Serve a web console that shows the topics, messages, schemas, consumer groups and brokers of an " +
			"Odradek or Apache Kafka cluster. The console uses the credentials and permissions of this command. It " +
			"listens only on a loopback address, and prints a URL with a random token that keeps out the other " +
			"users of the machine.",
		Example: `  odradek console
  odradek console --bootstrap broker-1:9092 --config client.properties
  odradek console --bootstrap broker-1:9092 --name shop-prod --color red
  odradek console --read-only --listen 127.0.0.1:8080`,
		Args: args(cobra.NoArgs, "no arguments"),

		Annotations: cmdclass.Routine.Annotations(),
	}, func(ctx context.Context, s *session, _ []string) error {
		if !weborigin.Loopback(listen) {
			return usagef("invalid --listen %s: use a loopback address such as 127.0.0.1:9645, because anyone who "+
				"can reach the console has your permissions", listen)
		}
		if color = strings.ToLower(color); color != "" && !slices.Contains(console.Colors(), color) {
			return usagef("invalid --color %s: expected one of %s", color, strings.Join(console.Colors(), ", "))
		}
		if err := checkBackupSource(backup); err != nil {
			return err
		}
		if _, err := s.admin().Cluster(ctx); err != nil { // fail before the user opens a browser
			return err
		}
		bootstrap, _ := s.cmd.Flags().GetString("bootstrap")
		registry, err := s.registryConfig()
		if err != nil {
			return err
		}
		pages, err := console.New(console.Options{Cluster: s.config.client, ReadOnly: readOnly, Bootstrap: bootstrap,
			Connection: connection, Backup: backup,
			Registry: registry, Name: name, Color: color})
		if err != nil {
			return err
		}
		defer pages.Close()
		l, err := net.Listen("tcp", listen)
		if err != nil {
			return fmt.Errorf("--listen: %w", err)
		}
		guarded, path := weborigin.OwnerOnly(pages, l.Addr().(*net.TCPAddr).Port)
		s.say("odradek: serving the console at http://%s%s for %s; press Ctrl-C to stop", l.Addr(), path, bootstrap)
		return serveUntil(ctx, l, guarded)
	})
	cmd.PreRun = func(cmd *cobra.Command, _ []string) { connection = consoleConnection(cmd) }
	registryFlag(cmd)
	cmd.Flags().StringVar(&backup.URL, "backup-url", "", "tier.url of the cluster, to list all its restore points")
	cmd.Flags().StringVar(&backup.KeyFile, "key-file", "", "file with the encryption keys for --backup-url")
	cmd.Flags().StringVar(&listen, "listen", "127.0.0.1:9645", "loopback address to listen on, as HOST:PORT")
	cmd.Flags().StringVar(&name, "name", "", "cluster name to display (default: cluster.name, or else the cluster ID)")
	cmd.Flags().StringVar(&color, "color", "", "colour of the page header: "+strings.Join(console.Colors(), ", ")+
		" (default: derived from the cluster name)")
	cmd.Flags().BoolVar(&readOnly, "read-only", false, "disable all actions that change the cluster")
	cmdclass.Sensitive.MarkFlags(cmd, "listen", "read-only")
	return cmd
}

func checkBackupSource(backup restore.Source) error {
	if _, err := connect.ReadKeys(backup.KeyFile); err != nil {
		return usagef("--key-file: %w", err)
	}
	if _, err := config.ParseTierURL(backup.URL); err != nil && backup.URL != "" {
		return usagef("invalid --backup-url: %w", err)
	}
	return nil
}

// serveUntil serves pages until ctx ends.
func serveUntil(ctx context.Context, l net.Listener, pages http.Handler) error {
	server := http.Server{Handler: pages, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute}
	defer context.AfterFunc(ctx, func() { server.Close() })()
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return ctx.Err()
}
