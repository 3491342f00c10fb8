package cli

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/admin/cli/admincmd"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/units"
)

func configCommand() *cobra.Command {
	return also(group("config", "Describe and change the configuration of topics, brokers and groups",
		configDescribe(), configAlter(), wrapSubcommand(admincmd.Subscriptions())), "configs")
}

type configJSON struct {
	Name      string  `json:"name"`
	Value     *string `json:"value"` // null: not told
	Source    string  `json:"source"`
	ReadOnly  bool    `json:"readOnly"`
	Sensitive bool    `json:"sensitive"`
}

func configOf(e *clientlib.ConfigEntry) configJSON {
	return configJSON{e.Name, e.Value, e.Source, e.ReadOnly, e.Sensitive}
}

func configLines(list []configJSON) [][]string {
	var lines [][]string
	for _, c := range list {
		value := ""
		switch {
		case c.Sensitive:
			value = "[hidden]"
		case c.Value != nil:
			value = *c.Value
		}
		lines = append(lines, []string{c.Name, value, c.Source})
	}
	return lines
}

// resourceFlags say whose configuration is meant.
type resourceFlags struct {
	topic, broker, group, logger, metrics string
	brokers, controller                   bool
}

func (f *resourceFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringVarP(&f.topic, "topic", "t", "", "use the configuration of this topic")
	cmd.Flags().StringVarP(&f.broker, "broker", "b", "", "use the configuration of the broker with this node ID")
	cmd.Flags().StringVar(&f.group, "group", "", "use the configuration of this consumer group or share group")
	cmd.Flags().StringVar(&f.logger, "logger", "", "use the log levels of the broker with this node ID")
	cmd.Flags().StringVar(&f.metrics, "client-metrics", "", "use the client metrics subscription with this name")
	cmd.Flags().BoolVar(&f.brokers, "brokers", false, "use the cluster-wide defaults for all brokers")
	cmd.Flags().BoolVar(&f.controller, "controller", false,
		"with --logger or --broker: the node is only a controller, and --bootstrap is its controller listener")
	_ = cmd.RegisterFlagCompletionFunc("topic", func(cmd *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
		names, err := topicNames(cmd)
		if err != nil {
			return nil, cobra.ShellCompDirectiveError
		}
		return names, cobra.ShellCompDirectiveNoFileComp
	})
}

func (f *resourceFlags) resource() (clientlib.Resource, error) {
	given := slices.DeleteFunc([]clientlib.Resource{clientlib.TopicResource(f.topic), clientlib.GroupResource(f.group),
		clientlib.ClientMetricsResource(f.metrics), {Broker: true, Name: f.broker},
		{Broker: true, Loggers: true, Name: f.logger}}, func(r clientlib.Resource) bool { return r.Name == "" })
	if f.brokers {
		given = append(given, clientlib.EveryBroker())
	}
	if len(given) != 1 {
		return clientlib.Resource{}, usagef("specify exactly one of --topic NAME, --group ID, --broker ID, " +
			"--brokers, --logger ID and --client-metrics NAME")
	}
	for flag, id := range map[string]string{"--broker": f.broker, "--logger": f.logger} { // any order: one is empty
		if _, err := strconv.ParseInt(id, 10, 32); id != "" && err != nil {
			return clientlib.Resource{},
				usagef("invalid %s %s: expected a node ID; run odradek cluster info to list the brokers", flag, id)
		}
	}
	if given[0].Direct = f.controller; f.controller && f.broker+f.logger == "" {
		return clientlib.Resource{}, usagef("--controller requires --logger ID or --broker ID")
	}
	return given[0], nil
}

func configDescribe() *cobra.Command {
	var of resourceFlags
	var given bool
	cmd := onCluster(&cobra.Command{
		Use: "describe [KEY...]", Short: "Describe the configuration of a topic, a broker or a group",
		Long: "Print the key, value and source of each config, as reported by a running broker. To see the " +
			"configuration that odradek serve would start with, use odradek config show.",
		Example: `  odradek config describe --topic orders
  odradek config describe --topic orders retention.ms cleanup.policy
  odradek config describe --broker 1 --given -o json`,

		Annotations: cmdclass.Routine.Annotations(selectsBrokers, "yes"),
	}, func(ctx context.Context, s *session, keys []string) error {
		resource, err := of.resource()
		if err != nil {
			return err
		}
		entries, err := s.admin().Configs(ctx, resource, keys...)
		for _, key := range keys {
			if err == nil && !slices.ContainsFunc(entries,
				func(e clientlib.ConfigEntry) bool { return e.Name == key }) {
				s.say("odradek: the broker returned no config named %s; check the spelling (some keys appear "+
					"only when set)", key)
			}
		}
		list := []configJSON{}
		for i := range entries {
			if !given || !entries[i].Default {
				list = append(list, configOf(&entries[i]))
			}
		}
		return s.show(list, []string{"CONFIG", "VALUE", "SOURCE"}, configLines(list), err)
	})
	of.add(cmd)
	cmd.Flags().BoolVar(&given, "given", false, "show only configs that are explicitly set")
	return cmd
}

// changesOf gathers what is to become of keys.
func changesOf(set, remove, add, subtract []string) ([]clientlib.ConfigChange, error) {
	var out []clientlib.ConfigChange
	for _, kind := range []struct {
		flag string
		list []string
		op   clientlib.ConfigOp
	}{{"-c", set, clientlib.ConfigSet}, {"--append", add, clientlib.ConfigAppend}, {"--subtract", subtract, clientlib.ConfigSubtract}} {
		values, err := assignments(kind.flag, kind.list)
		if err != nil {
			return nil, err
		}
		for _, v := range values {
			out = append(out, clientlib.ConfigChange{Name: v.Name, Op: kind.op, Value: units.Read(v.Name, v.Value)})
		}
	}
	for _, key := range remove {
		if strings.ContainsAny(key, ",=") {
			return nil, usagef("invalid --delete %s: expected one key without a value; repeat the flag for each", key)
		}
		out = append(out, clientlib.ConfigChange{Name: key, Op: clientlib.ConfigDelete})
	}
	return out, nil
}

func configAlter() *cobra.Command {
	var of resourceFlags
	var remove, add, subtract []string
	var flags alterFlags
	cmd := onCluster(&cobra.Command{
		Use: "alter [KEY=VALUE...]", Short: "Change the configuration of a topic, a broker or a group",
		Long: "Change the named configs of a topic, a broker or a group. All other configs keep their values." +
			"\n\n" + deletionHelp,
		Example: `  odradek config alter --topic orders retention.ms=3600000
  odradek config alter --topic orders --delete retention.ms
  odradek config alter --group workers share.auto.offset.reset=earliest
  odradek config alter --logger 1 odradek.request=DEBUG
  odradek config alter --brokers log.retention.ms=86400000 --dry-run`,

		Annotations: cmdclass.Destructive.Annotations(selectsBrokers, "yes"),
	}, func(ctx context.Context, s *session, set []string) error {
		resource, err := of.resource()
		if err != nil {
			return err
		}
		changes, err := changesOf(set, remove, add, subtract)
		if err != nil {
			return err
		}
		if len(changes) == 0 {
			return usagef("nothing to change: specify KEY=VALUE, --delete KEY, --append KEY=VALUE or " +
				"--subtract KEY=VALUE")
		}
		return s.alterConfigs(ctx, resource, flags, changes)
	})
	of.add(cmd)
	cmd.Flags().StringArrayVar(&remove, "delete", nil, "config key to reset to its default (repeatable)")
	cmd.Flags().StringArrayVar(&add, "append", nil, "add a value to a list config, as key=value (repeatable)")
	cmd.Flags().StringArrayVar(&subtract, "subtract", nil,
		"remove a value from a list config, as key=value (repeatable)")
	flags.add(cmd)
	return cmd
}
