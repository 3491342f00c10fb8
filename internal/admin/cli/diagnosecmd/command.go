// Package diagnosecmd implements odradek cluster diagnose. It collects the facts for package diagnosis from a cluster,
// from a node's files and from an object store, and writes to none of them.
package diagnosecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/clientlib/health"
	"odradek/clientlib/proto"
	"odradek/internal/admin/diagnosis"
	"odradek/internal/admin/restore"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/trouble"
)

// Options select what a diagnosis examines. The CLI sets the exported fields.
type Options struct {
	Client                *clientlib.Client // nil examines no cluster
	CheckHealth           func(context.Context) (*health.Report, error)
	Bootstrap, Connection string // see diagnosis.Facts

	data, topic string
	from        restore.Source
	configured  restore.Source // the store in the node's configuration
}

// New returns the command without the flags that all client commands have.
func New() (*cobra.Command, *Options) {
	cmd := &cobra.Command{
		Use: "diagnose [SERVER.PROPERTIES | LOG-DIR...]", Short: "Explain a failure, and print the steps to recover",
		Long: "Print what has happened, what is safe, what each way to recover would lose, and its commands. The " +
			"command changes nothing. Run it again after each finding that you resolve.\n\n" +
			"Without arguments, it examines a running cluster. With a node's configuration file or all of its log " +
			"directories, it examines that node's files, and also the cluster if you pass a connection flag. With " +
			"--from or --topic, it looks for a restore point.\n\n" +
			"The exit code is 10 if there is a problem, 3 if no broker is reachable, and 4 if you lack the DESCRIBE " +
			"permission on the cluster or on a topic.",
		Example: "  odradek cluster diagnose\n" +
			"  odradek cluster diagnose /etc/odradek/server.properties --bootstrap broker-2:9092\n" +
			"  odradek cluster diagnose /var/lib/odradek/data -o json\n" +
			"  odradek cluster diagnose --topic orders",

		Annotations: cmdclass.Sensitive.Annotations(),
	}
	o, flags := new(Options), cmd.Flags()
	flags.StringVar(&o.data, "data", "", "the node's --data, if its configuration file does not set log.dirs")
	flags.StringVar(&o.topic, "topic", "", "deleted topic to look for in the backup")
	flags.StringVar(&o.from.URL, "from", "", "tier.url of the backup (default: that of the node or the cluster)")
	flags.StringVar(&o.from.KeyFile, "key-file", "", "file with the backup's encryption keys")
	flags.StringVar(&o.from.StoreID, "source", "", "store ID of the backup, if several clusters share the URL")
	return cmd, o
}

// problemsError is the number of problems that a diagnosis has found.
type problemsError int

func (n problemsError) Error() string { return "found " + trouble.Plural(int(n), "problem") }
func (problemsError) ExitCode() int   { return 10 }

// Diagnose returns the report, if there is one, and the error that determines the exit code.
func (o *Options) Diagnose(ctx context.Context, paths []string) (*diagnosis.Report, error) {
	f := &diagnosis.Facts{Bootstrap: o.Bootstrap, Connection: o.Connection}
	if err := o.readNode(f, paths); err != nil {
		return nil, err
	}
	var incomplete error
	if o.Client != nil {
		report, err := o.CheckHealth(ctx)
		switch err = cmp.Or(context.Cause(ctx), err); {
		case errors.Is(err, proto.ErrUnreachable), errors.Is(err, proto.ErrTimeout):
			f.Unreachable, incomplete = "cannot reach "+cmp.Or(o.Bootstrap, "the bootstrap servers"), err
			ctx = context.WithoutCancel(ctx) // the CLI cancels it if all connections are rejected
		case err != nil:
			return nil, err
		default:
			o.readCluster(ctx, f, report)
			if denied := report.Denied(); denied != nil {
				incomplete = fmt.Errorf("the diagnosis is incomplete: %w", denied)
			}
		}
	}
	if err := o.readBackup(ctx, f); err != nil {
		return nil, err
	}
	report := diagnosis.Diagnose(f)
	if incomplete == nil && report.Problems() > 0 {
		return report, problemsError(report.Problems())
	}
	return report, incomplete
}
