package mirrorcmd

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/core/mirror"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/admin/validate"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/quantity"
	"odradek/internal/base/units"
	"odradek/internal/services/mirroring"
	"odradek/internal/services/mirroring/host"
)

// specFlags are the flags of create and alter.
type specFlags struct {
	topics, exclude, groups, acls, writes, configs []string
	throttle                                       string
	replicas                                       int16
}

func (f *specFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVar(&f.topics, "topic", nil, "topics to copy, "+patternSyntax+"; * omits topics that start with _")
	flags.StringArrayVar(&f.exclude, "exclude", nil, "topics not to copy, "+patternSyntax)
	flags.StringArrayVar(&f.groups, "group", nil, "groups whose committed offsets are copied, "+patternSyntax+
		" (default: *)")
	flags.StringArrayVar(&f.acls, "acls", nil, "principals whose ACLs are made equal to the source's, "+patternSyntax)
	flags.StringArrayVar(&f.writes, "writes", nil, "topics to which a group's application writes, as GROUP=TOPIC, or "+
		"GROUP= for none; other topics then do not hold back its offsets (repeatable; both sides accept PREFIX*)")
	flags.StringVar(&f.throttle, "throttle", "", "bytes per second that each broker may fetch, such as 50MB, or off")
	flags.Int16VarP(&f.replicas, "replicas", "r", 0, "replication factor of new topics (default: as on the source)")
	flags.StringArrayVarP(&f.configs, "config", "c", nil,
		"topic config as key=value that overrides the source's (repeatable), or the path of a client properties file")
	cmd.Annotations[TakesTopicConfigs] = "yes"
	cmdclass.WithDryRun(cmd)
}

// applyTo replaces the settings whose flags are given.
func (f *specFlags) applyTo(cmd *cobra.Command, spec *mirror.Spec) (err error) {
	for _, pattern := range slices.Concat(f.topics, f.exclude, f.groups, f.acls) {
		if warning := validate.PatternWarning(pattern); warning != "" {
			cmd.PrintErrln("odradek: warning:", warning)
		}
	}
	for _, entry := range f.writes {
		if _, rest, _ := strings.Cut(entry, "="); strings.Contains(rest, ",") {
			return subcommand.Usagef("invalid --writes %q: repeat the flag for each GROUP=TOPIC", entry)
		}
	}
	for _, list := range []struct{ flag, field *[]string }{{&f.topics, &spec.Topics}, {&f.exclude, &spec.Exclude},
		{&f.groups, &spec.Groups}, {&f.acls, &spec.ACLs}, {&f.writes, &spec.Writes}} {
		if slices.Equal(*list.flag, []string{""}) {
			*list.field = nil
		} else if len(*list.flag) > 0 {
			*list.field = *list.flag
		}
	}
	if cmd.Flags().Changed("replicas") {
		spec.Replicas = f.replicas
	}
	if f.throttle == "off" {
		spec.Throttle = 0
	} else if cmd.Flags().Changed("throttle") {
		if spec.Throttle, err = quantity.ParseRate(f.throttle); err != nil || spec.Throttle <= 0 {
			return subcommand.Usagef("invalid --throttle %q: expected bytes per second, such as 50MB, or off",
				f.throttle)
		}
	}
	if spec.Configs, err = mergeConfigs(spec.Configs, f.configs); err != nil {
		return err
	}
	if err := spec.Check(); err != nil {
		return subcommand.Usagef("%w", err)
	}
	return nil
}

// mergeConfigs applies key=value arguments to a list of configs. An empty value removes the key.
func mergeConfigs(configs []mirror.Config, given []string) (result []mirror.Config, err error) {
	values := map[string]string{}
	for _, c := range configs {
		values[c.Name] = c.Value
	}
	for _, text := range given {
		key, value, ok := strings.Cut(text, "=")
		if !ok || key == "" {
			return nil, subcommand.Usagef("invalid -c %q: expected key=value, or an existing file", text)
		}
		if err := units.Check(key, value); err != nil {
			return nil, subcommand.Usagef("invalid -c %q: %w", text, err)
		}
		values[key] = units.Read(key, value)
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if values[key] != "" {
			result = append(result, mirror.Config{Name: key, Value: values[key]})
		}
	}
	return result, nil
}

func create() subcommand.Command {
	cmd := &cobra.Command{Use: "create NAME", Short: "Create a mirror of another cluster",
		Long: "Copy topics and committed offsets from another cluster, with identical offsets. The brokers connect " +
			"with the client properties in NAME.properties in their mirror.sources.dir. Each broker first tests the " +
			"connection and the permissions. The copies are read-only until you promote them.",
		Example: "  odradek mirror create east --topic '*'\n" +
			"  odradek mirror create east --topic 'orders*' --group 'orders-*' --throttle 50MB -r 3",

		Annotations: cmdclass.Destructive.Annotations()}
	var f specFlags
	f.add(cmd)
	return commandWithMirrorName(cmd, func(ctx context.Context, s *subcommand.Session, name string) error {
		if len(f.topics) == 0 {
			return subcommand.Usagef("--topic is missing: name the topics to copy, such as --topic '*'")
		}
		spec := mirror.Spec{Groups: []string{"*"}}
		if err := f.applyTo(cmd, &spec); err != nil {
			return err
		}
		if err := run(ctx, s, nil, func(m *mirroring.Session) error {
			err := mirroring.Create(m, name, spec, host.NewProbe(), cmdclass.IsDryRun(cmd))
			if err == nil && !cmdclass.IsDryRun(cmd) {
				logGaps(s, mirroring.AwaitGaps(m, name))
				s.Log("note: %s", mirroring.Unchecked)
			}
			return err
		}); err != nil {
			return err
		}
		return showDone(s, name, "created")
	})
}

func alter() subcommand.Command {
	cmd := &cobra.Command{Use: "alter NAME", Short: "Change the settings of a mirror",
		Long: "Change the settings whose flags you give. A pattern flag replaces the whole list, and --exclude '' or " +
			"--acls '' empties it. -c KEY= removes an override. A topic that is no longer selected is still copied " +
			"until you promote or delete it.",
		Example: "  odradek mirror alter east --throttle off\n  odradek mirror alter east --exclude 'test-*'",

		Annotations: cmdclass.Destructive.Annotations()}
	var f specFlags
	f.add(cmd)
	return commandWithMirrorName(cmd, func(ctx context.Context, s *subcommand.Session, name string) error {
		old, err := describe(ctx, s, name)
		if err != nil {
			return err
		}
		spec := old.Spec
		if err := f.applyTo(cmd, &spec); err != nil {
			return err
		}
		if spec.Equal(&old.Spec) {
			return showDone(s, name, "unchanged")
		}
		if err := run(ctx, s, nil, func(m *mirroring.Session) error {
			return mirroring.Alter(m, old, spec, host.NewProbe(), cmdclass.IsDryRun(cmd))
		}); err != nil {
			return err
		}
		return showDone(s, name, "altered")
	})
}
