// Package cli holds the commands that run a node: `odradek serve`.
package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/disk/vfs/filecache"
	"odradek/disk/vfs/osfs"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/flagvalue"
	"odradek/internal/base/system"
	"odradek/net/loglimit"
	"odradek/node/admin"
	"odradek/node/buildinfo"
	"odradek/node/internal/termlog"
	"odradek/node/logevents"
	"odradek/node/loglevel"
	"odradek/node/logpipe"
	"odradek/node/reserve"
	"odradek/node/runtime"
	"odradek/node/settings"
)

// stopTimeout bounds a clean stop. It includes up to 37 seconds for the handover to slow followers, and is shorter
// than the grace period of the systemd unit and the Helm chart.
const stopTimeout = 55 * time.Second

// serveFlags say where the configuration lies.
type serveFlags struct {
	data    string
	config  string
	cluster string
	set     []string
	users   []string
	quorum  quorumFlags
	beside  Services
}

func (f *serveFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.data, "data", "odradek-data", "data directory, if log.dirs is not set")
	cmd.Flags().StringVar(&f.config, "config", "", "path of a server.properties file in Kafka's format")
	cmd.Flags().StringVar(&f.cluster, "cluster-id", "",
		"cluster ID, which must be the same on all nodes and match the log directories (default: $CLUSTER_ID)")
	cmd.Flags().StringArrayVar(&f.users, "add-scram", nil, "initial SCRAM user of a new cluster, as "+
		"SCRAM-SHA-512=[name=admin,password=…]; you can also list users in the file named by $ODRADEK_ADD_SCRAM_FILE")
	cmd.Flags().StringArrayVar(&f.set, "set", nil, "set a broker property, as key=value (repeatable)")
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error { // else a node without its configuration would be open
		for _, name := range []string{"config", "data", "cluster-id"} {
			if flag := cmd.Flags().Lookup(name); flag.Changed && strings.TrimSpace(flag.Value.String()) == "" {
				return UsageError{fmt.Errorf("--%s is empty; give it a value or omit it (check for an unset shell "+
					"variable)", name)}
			}
		}
		if err := flagvalue.CheckPlacement(cmd, args); err != nil {
			return UsageError{err}
		}
		if len(args) > 0 && strings.TrimSpace(args[0]) == "" {
			return UsageError{errors.New("the name of the configuration file is empty (check for an unset shell " +
				"variable)")}
		}
		return nil
	}
}

// Serve returns the command `odradek serve`.
func Serve(beside Services) *cobra.Command {
	f := serveFlags{beside: beside}
	cmd := &cobra.Command{
		Use:   "serve [SERVER.PROPERTIES]",
		Short: "Run a node as a broker, a controller or both",
		Long: `Runs a node. By default, the node is both broker and controller, stores its data in ./odradek-data
and listens on localhost:9092 (127.0.0.1 and ::1). You need no configuration and no format step.
Without a configuration, the node also serves the schema registry on 127.0.0.1:8081.

You can set Kafka's broker properties in a server.properties file (--config), in KAFKA_* environment
variables (KAFKA_NUM_PARTITIONS for num.partitions) and with --set. Each source overrides the
previous one. To see the source of each value, run "odradek config show --origin".

If $ODRADEK_APPLY_FILE names a file for "odradek apply", the broker creates the missing topics,
users, ACLs and quotas of that file before it reports that it is ready.

By default (flush.messages=1), the broker syncs each record to disk before it acknowledges it.`,
		Example: `  odradek serve
  odradek serve --data /var/lib/odradek --set listeners=PLAINTEXT://0.0.0.0:9092 \
    --set num.partitions=6
  odradek serve --config /etc/kafka/server.properties
  odradek serve --set node.id=2 --set controller.quorum.voters=1@a:9093,2@b:9093,3@c:9093 \
    --set controller.listener.names=CONTROLLER \
    --set listeners=PLAINTEXT://b:9092,CONTROLLER://b:9093 --cluster-id 4L6g3nShT-eMCtK--X86sw
  odradek serve --set log.flush.interval.messages=10000    # acknowledge without fsync, like Kafka`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 { // as with kafka-server-start
				if f.config != "" {
					return UsageError{fmt.Errorf("two configuration files were given, %s and --config %s; specify "+
						"only one", args[0], f.config)}
				}
				f.config = args[0]
			}
			if cmdclass.IsDryRun(cmd) {
				return f.preview(cmd)
			}
			return f.asLogged(serve(cmd.Context(), &f, cmd.ErrOrStderr()))
		},

		Annotations: cmdclass.Routine.Annotations(),
	}
	f.add(cmd)
	f.quorum.add(cmd)
	cmdclass.Sensitive.MarkFlags(cmd, "config", "leave-quorum", "replace")
	cmdclass.Destructive.MarkFlags(cmd, "accept-data-loss", "discard-metadata")
	return cmdclass.WithDryRun(cmd)
}

// gather reads the configuration from everywhere.
func (f *serveFlags) gather() (*settings.Settings, *config.Node, error) {
	given, err := settings.Gather(settings.Sources{File: f.config, Environ: os.Environ(), Set: f.set})
	if err != nil {
		return nil, nil, err
	}
	cfg, err := given.Parse()
	if err != nil {
		return nil, nil, err
	}
	settings.ResolveDirs(cfg, f.data)
	return given, cfg, nil
}

// options are what the node is started with, but for its directories.
func (f *serveFlags) options(given *settings.Settings, cfg *config.Node, log *slog.Logger) (runtime.Options, error) {
	o := runtime.Options{ClusterID: cmp.Or(f.cluster, given.ClusterID), Log: log}
	for _, e := range given.Entries() {
		o.Config = append(o.Config, contract.KeyValue{Key: e.Key, Value: e.Value})
	}
	if cfg.MetadataLogDir != "" { // the core compares the two, so it needs them as resolved
		o.Config = append(o.Config, contract.KeyValue{Key: config.MetadataLogDirKey, Value: cfg.MetadataLogDir},
			contract.KeyValue{Key: "log.dirs", Value: strings.Join(cfg.LogDirs, ",")})
	}
	var err error
	if o.Quorum, err = f.quorum.options(cfg); err == nil {
		o.Users, err = initialUsers(f.users, cfg, log)
	}
	return o, err
}

func serve(ctx context.Context, f *serveFlags, out io.Writer) error {
	given, cfg, err := f.gather()
	if err != nil {
		return UsageError{err}
	}
	tuneProcess(ctx)
	ctx, stop := signal.NotifyContext(system.Tied(ctx), syscall.SIGTERM, os.Interrupt)
	defer stop()
	hangup, endHangup := catchSIGHUP()
	defer endHangup()
	out, closeLog := openLog(out, given)
	defer closeLog()
	log, levels := logger(out, given, cfg)
	defer loglimit.Flush(log)
	checked, errs := f.validate(given, cfg, log)
	if len(errs) > 0 {
		return errs[0]
	}
	adm, err := listenAdmin(ctx, cfg, checked.admin, log)
	if err != nil {
		return err
	}
	defer adm.Close()
	logConfigWarnings(log, f.config, given, cfg)
	options := checked.nodeOptions()
	options.Levels, options.FirstStart = levels, f.isFirstStart(given, cfg) // before openDirs creates the directory
	defer checked.closeHTTP()
	if err := checked.listenHTTP(&f.beside, &options); err != nil {
		return err
	}
	if err := openDirs(ctx, &options, cfg.Directories(), log); err != nil {
		return f.suggestDiagnosis(err, cfg)
	}
	detectCaseInsensitiveDirs(&options)
	options.Events = given.SiblingPath(options.Paths[0], ".halt.log") // outside it: its disk may fail
	if options.Recorder, err = given.Recorder(options.Paths[0]); err != nil {
		return UsageError{err}
	}
	watchHaltLog(ctx, options.Events, log)
	adm.Recording(options.Recorder)
	serves := notifyStart(systemdStartTimeout, watchStart(&options, adm).text)
	var renewal atomic.Pointer[func()]
	options.Reloadable = func(renew func()) {
		if renewal.Swap(&renew) == nil {
			go reloadOnSIGHUP(ctx, hangup, func() { (*renewal.Load())() }, f, given, log)
		}
	}
	node, err := runtime.Start(ctx, options)
	if err != nil && ctx.Err() != nil {
		log.Info("stopped before it served")
		return nil
	}
	if err != nil {
		return f.suggestDiagnosis(err, cfg)
	}
	prepareDirectories(node, cfg, &options, log)
	adm.Stats(func() any { return stats(node, options.FS) })
	beside := new(embeddedServices)
	defer beside.stop()
	if err := checked.startServices(ctx, &f.beside, beside, node, log); err != nil || ctx.Err() != nil {
		return errors.Join(err, shutDown(node, log))
	}
	beside.attach(&f.beside, node, adm, given, cfg, log)
	adm.Ready(true)
	reportReady(out, given, log, node, cfg, adm, beside)
	serves()
	go probeObjectStores(ctx, cfg, log)
	go releaseStartupMemory()
	return f.suggestDiagnosis(awaitShutdown(ctx, stop, node, adm, beside, log), cfg)
}

// prepareDirectories does the work on the directories that must wait until the node has accepted them.
func prepareDirectories(node *runtime.Node, cfg *config.Node, o *runtime.Options, log *slog.Logger) {
	makeFilesPrivate(cfg, o, log)
	maintainReserves(node, o)
}

// awaitShutdown returns after a signal has stopped the node, or after a fatal error.
func awaitShutdown(ctx context.Context, stop func(), node *runtime.Node, adm *admin.Server, beside *embeddedServices,
	log *slog.Logger) error {
	select {
	case <-ctx.Done():
		stop() // a second signal ends the process at once
		log.Info("stopping")
		notify("STOPPING=1")
		adm.Ready(false)
		beside.stop()
		return shutDown(node, log)
	case reason := <-node.Halted():
		return errors.New("the node stopped because of a fatal error: " + reason)
	}
}

// shutDown stops the node gracefully, within stopTimeout.
func shutDown(node *runtime.Node, log *slog.Logger) error {
	bounded, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	if err := node.Stop(bounded); err != nil {
		return err
	}
	log.Info("stopped")
	return nil
}

// logger writes log lines as log.format says; the first tells which release runs.
func logger(out io.Writer, given *settings.Settings, cfg *config.Node) (*slog.Logger, *loglevel.Levels) {
	log := slog.New(logevents.Describe(slog.NewTextHandler(out, nil)))
	if given.Process("log.format") == "json" {
		log = slog.New(logevents.Describe(slog.NewJSONHandler(out, nil)))
		if p, ok := out.(*logpipe.Pipe); ok {
			p.TellLost(droppedLinesMessage)
		}
	}
	if screen, ok := out.(*termlog.Screen); ok {
		log = slog.New(screen.Handler())
	}
	levels, _ := loglevel.Parse(given.Process("log.level")) // the settings are validated
	log = logevents.Limit(slog.New(levels.Filter(log.Handler(), logevents.LoggerOf)))
	build := buildinfo.Get()
	log.Info("odradek starts", "version", build.Version, "revision", build.Revision, "go", build.Go, "node", int(cfg.NodeID))
	return log, levels
}

// openDirs opens the directories. One that cannot be made or reached is given up while the others serve, but for the first, which holds the metadata log.
func openDirs(ctx context.Context, o *runtime.Options, dirs []string, log *slog.Logger) error {
	limits, sockets := fileLimits(len(dirs))
	o.Sockets, o.Memory, o.Index.MaxUnsyncedFiles = sockets, osfs.Memory{}, maxUnsyncedFiles(len(dirs))
	o.Files = limits.Group
	for i, dir := range dirs {
		fs, err := openDir(dir)
		if err != nil && i == 0 {
			return fmt.Errorf("log directory %s: %w", dir, err)
		}
		if err != nil {
			log.Error("log directory given up: its partitions are offline until the node is started with it", "path", dir, "reason", err.Error())
			continue
		}
		fs.OnAIOUnavailable(func(cause error) { log.Warn("aio-unavailable", "path", dir, "reason", cause.Error()) })
		cache := filecache.New(reserve.New(ctx, fs, i == 0, log), limits)
		o.FS, o.Paths = append(o.FS, cache), append(o.Paths, dir)
	}
	return nil
}

// openDir makes the directory if it is missing, synced into its parent, and opens it.
func openDir(dir string) (*osfs.FS, error) {
	path, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(path, 0o755); err != nil {
		return nil, err
	}
	if parent, err := os.Open(filepath.Dir(path)); err == nil {
		err = parent.Sync()
		parent.Close()
		if err != nil {
			return nil, err
		}
	}
	return osfs.New(path), nil
}

// listening are the addresses of a node, for clients and for controllers.
func listening(node *runtime.Node, cfg *config.Node) (clients, controllers []string) {
	for _, e := range node.Endpoints() {
		if slices.ContainsFunc(cfg.Controllers, func(l config.Listener) bool { return l.Name == e.Listener }) {
			controllers = append(controllers, e.Addr.String())
		} else {
			clients = append(clients, e.Addr.String())
		}
	}
	return clients, controllers
}

// banner tells a person what runs where, and what an acknowledgement means here.
func banner(out io.Writer, node *runtime.Node, cfg *config.Node, adm *admin.Server, beside *embeddedServices) {
	clients, controllers := listening(node, cfg)
	durability := "durable: acks=1 and acks=all wait for fsync (flush.messages=1, group commit)"
	if !cfg.Topic.Durable() {
		durability = fmt.Sprintf("no fsync: records are acknowledged before they are synced to disk "+
			"(flush.messages=%d)", cfg.Topic.FlushMessages)
	}
	text := []byte("Odradek is ready\n") // in one piece: the node serves already, and may log
	line := func(what, is string) {
		if is != "" {
			text = fmt.Appendf(text, "  %-11s %s\n", what, is)
		}
	}
	line("clients", strings.Join(clients, ", "))
	line("controllers", strings.Join(controllers, ", "))
	line("data", strings.Join(cfg.LogDirs, ", "))
	line("metadata", cfg.MetadataLogDir)
	line("durability", durability)
	if adm != nil {
		line("admin", adm.URL())
	}
	line("console", beside.console)
	line("registry", beside.registry)
	line("http proxy", beside.proxy)
	_, _ = out.Write(text)
}

// UsageError is a mistake in how a command was called: exit code 2.
type UsageError struct{ Err error }

func (e UsageError) Error() string { return e.Err.Error() }
func (e UsageError) Unwrap() error { return e.Err }
