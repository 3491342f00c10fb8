package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/propertyfile"
	"odradek/internal/base/input/quantity"
	"odradek/internal/base/input/textfile"
	"odradek/node/doctor"
	"odradek/node/doctor/join"
	"odradek/node/settings"
)

// failedChecksError is the error of odradek doctor when checks fail. Its value is their number.
type failedChecksError int

func (f failedChecksError) Error() string { return fmt.Sprintf("failed checks: %d", int(f)) }

// ExitCode returns the code that odradek cluster health uses for an unhealthy cluster.
func (f failedChecksError) ExitCode() int { return 10 }

// doctorFlags holds the flags of odradek doctor.
type doctorFlags struct {
	serveFlags
	output string
	join   string // HOST:PORT, or empty to check this machine
	client join.Settings
}

// Doctor returns the command `odradek doctor`.
func Doctor() *cobra.Command { return DoctorWith(Services{}) }

// DoctorWith is like Doctor, and also checks the settings of the embedded services.
func DoctorWith(services Services) *cobra.Command {
	f := doctorFlags{serveFlags: serveFlags{beside: services}}
	cmd := &cobra.Command{
		Use:   "doctor [SERVER.PROPERTIES]",
		Short: "Check this machine and its configuration for problems, and suggest fixes",
		Long: `Checks this machine with the configuration that "odradek serve" would use: the limit on open files,
the clock, file systems, free disk space, fsync latency, memory mappings, advertised addresses,
certificates, listeners without authentication, and the replication factor. The command changes
nothing and connects only to this node's own addresses. For each failed check, it suggests a command
or a setting. It also runs the startup validation of "odradek serve", so pass the same flags and
environment variables, and run it as the user who runs the node.

If tier.url or iceberg.url is set, the command also connects to that object store, where it writes,
reads and deletes a test object. For iceberg.url, it commits a row to a temporary table in the
catalog, and then drops that table.

With --join, the command checks whether this node can join a running Kafka or Odradek cluster. It
compares feature versions, group types, quorum voters, internal topics, properties and log
directories, looks for replicas that are out of sync, and runs the startup validation. It connects
to the given broker and to the cluster's other nodes, and changes nothing. Pass the node's
server.properties as the argument. If the cluster needs TLS or SASL, also pass a client.properties
with --config.

The exit code is 0 if all checks pass, 10 if a check fails, and 3 if the broker does not respond.`,
		Example: `  odradek doctor --config /etc/odradek/server.properties
  odradek doctor -o json
  odradek doctor --join kafka-1:9092 /etc/kafka/server.properties
  odradek doctor --join kafka-1:9093 /etc/kafka/server.properties --config client.properties`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if f.output != "" && f.output != "json" {
				return UsageError{fmt.Errorf("invalid output format -o %s; use -o json, or omit -o for text", f.output)}
			}
			if err := f.files(cmd, args); err != nil {
				return UsageError{err}
			}
			list, err := f.check(cmd)
			if err != nil {
				return err
			}
			return report(cmd.OutOrStdout(), list, f.output == "json")
		},

		Annotations: cmdclass.Routine.Annotations(),
	}
	f.add(cmd)
	f.quorum.add(cmd)
	_ = cmd.Flags().MarkHidden("add-scram")
	flags := cmd.Flags()
	flags.Lookup("config").Usage = "path of the node's server.properties; with --join and a file argument, path of a " +
		"client.properties"
	flags.StringVarP(&f.output, "output", "o", "", "output format: json (default: text)")
	flags.StringVar(&f.join, "join", "", "check whether this node can join the cluster of the broker at HOST:PORT")
	flags.StringArrayVarP(&f.client.Set, "client", "X", nil,
		"with --join: set a client property, as key=value, such as security.protocol=SSL (repeatable)")
	flags.StringVar(&f.client.PasswordFile, "password-file", "",
		"with --join: file that contains the password of sasl.username")
	flags.Var(quantity.DurationFlag(&f.client.Timeout, joinTimeout), "timeout",
		"with --join: time to wait for a broker's response")
	return cmd
}

// joinTimeout is short because the command is interactive. It is enough for a healthy broker.
const joinTimeout = 5 * time.Second

// files decides which file configures the node and which file configures the client. With --join and a file argument,
// --config names the client's file, as in other commands that connect to a cluster.
func (f *doctorFlags) files(cmd *cobra.Command, args []string) error {
	if f.join == "" {
		if cmd.Flags().Changed("join") {
			return errors.New("--join is empty; give the HOST:PORT of a broker in the running cluster (check for an " +
				"unset shell variable)")
		}
		for _, name := range []string{"client", "password-file", "timeout"} {
			if cmd.Flags().Changed(name) {
				return fmt.Errorf("--%s applies only with --join HOST:PORT", name)
			}
		}
	}
	if len(args) == 0 {
		return nil
	}
	if f.config != "" && f.join == "" {
		return fmt.Errorf("two configuration files were given, %s and --config %s; specify only one", args[0], f.config)
	}
	f.client.File, f.config = f.config, args[0]
	return nil
}

// check checks this machine or, with --join, whether the node can join a cluster.
func (f *doctorFlags) check(cmd *cobra.Command) ([]doctor.Finding, error) {
	if f.join == "" {
		given, cfg, err := f.gather()
		if err != nil {
			return nil, UsageError{err}
		}
		printWarnings(cmd, propertyWarnings(given, cfg))
		list := doctor.Run(&doctor.Target{Config: cfg, Entries: given.Entries()})
		list = append(list, doctor.ObjectStore(cmd.Context(), cfg)...)
		list = append(list, f.beside.checkLake(cmd.Context(), cfg, given)...)
		return withRejections(list, f.dryRun(given, cfg)), nil
	}
	if _, _, err := net.SplitHostPort(f.join); err != nil {
		return nil, UsageError{fmt.Errorf("invalid --join %s; expected HOST:PORT, such as kafka-1:9092", f.join)}
	}
	given, err := settings.Gather(settings.Sources{File: f.config, Environ: os.Environ(), Set: f.set})
	if err != nil {
		return nil, UsageError{err}
	}
	for _, key := range []string{"bootstrap.servers", "security.protocol"} {
		if origin := given.Origin(key); origin != "" {
			return nil, UsageError{fmt.Errorf("%s: %s is a client property; pass the node's server.properties as the "+
				"argument, and the client's file with --config", origin, key)}
		}
	}
	printWarnings(cmd, given.Warnings)
	// NewClient reports the error.
	if text, err := textfile.ReadUnchecked(f.client.File, maxPropertiesBytes); err == nil {
		printWarnings(cmd, propertyfile.Check(f.client.File, text))
	}
	client, err := join.NewClient(f.client)
	if err != nil {
		return nil, UsageError{err}
	}
	running, err := client.Look(cmd.Context(), f.join)
	if err != nil {
		return nil, unreachableError{fmt.Errorf("--join %w", err)}
	}
	node, err := join.ReadNode(given, f.data, running)
	if err != nil {
		return nil, UsageError{err}
	}
	list := client.Compare(cmd.Context(), running, node)
	if node.Config == nil {
		return list, nil
	}
	return withRejections(list, f.dryRunJoin(node, running.ID)), nil
}

// printWarnings fails no check, because the values may be intended.
func printWarnings(cmd *cobra.Command, warnings []propertyfile.Warning) {
	for _, w := range warnings {
		cmd.PrintErrln("odradek: warning:", w)
	}
}

// dryRunJoin is dryRun for a node that joins the cluster with the given cluster ID. If --cluster-id is not set, it
// assumes that ID, because the "directories" finding already recommends that flag.
func (f *doctorFlags) dryRunJoin(node *join.Node, id string) (errs []error) {
	f.cluster = cmp.Or(f.cluster, node.Given.ClusterID, id)
	formatted := slices.ContainsFunc(node.Dirs, func(d join.Dir) bool { return d.Cluster != "" })
	if !formatted && f.cluster != id {
		errs = append(errs, fmt.Errorf("the cluster ID is set to %s, but %s belongs to cluster %s; correct "+
			"--cluster-id or CLUSTER_ID", f.cluster, f.join, id))
	}
	return append(errs, f.dryRun(node.Given, node.Config)...)
}

// unreachableError is the error when the cluster cannot be queried.
type unreachableError struct{ error }

func (u unreachableError) Unwrap() error { return u.error }

// ExitCode returns the same codes as other commands that connect to a cluster.
func (u unreachableError) ExitCode() int {
	if errors.Is(u.error, join.ErrLogin) {
		return 4
	}
	return 3
}

func report(out io.Writer, list []doctor.Finding, asJSON bool) error {
	failed := 0
	for _, f := range list {
		if !f.Well {
			failed++
		}
	}
	if asJSON {
		e := json.NewEncoder(out)
		e.SetIndent("", "  ")
		if err := e.Encode(list); err != nil {
			return err
		}
	} else {
		for _, f := range list {
			status := "well" // scripts match these two words, so they must not change
			if !f.Well {
				status = "WRONG"
			}
			fmt.Fprintf(out, "%-6s %-12s %s\n", status, f.Check, f.Found)
			if f.Do != "" {
				fmt.Fprintf(out, "       %-12s $ %s\n", "", f.Do)
			}
		}
	}
	if failed > 0 {
		return failedChecksError(failed)
	}
	return nil
}
