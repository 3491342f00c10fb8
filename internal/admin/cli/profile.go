package cli

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/propertyfile"
	"odradek/internal/base/input/textfile"
)

func profileCommand() *cobra.Command {
	return group("profile", "Manage connection profiles for clusters", profileAdd(), profileUse(), profileList(),
		profileDelete())
}

type profileJSON struct {
	Name      string `json:"name"`
	Bootstrap string `json:"bootstrap"`
	Config    string `json:"config"`
	Current   bool   `json:"current"`
	Registry  string `json:"registry,omitempty"`
}

// localCommand sets run as the action of a command that does not connect to a cluster.
func localCommand(cmd *cobra.Command, run func(s *session, args []string) error) *cobra.Command {
	var o output
	o.flag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := o.check(); err != nil {
			return err
		}
		if err := rejectEmptyArgs(cmd, args); err != nil {
			return err
		}
		return run(&session{cmd: cmd, output: o}, args)
	}
	return cmd
}

func profileAdd() *cobra.Command {
	var bootstrap, file, registry string
	cmd := localCommand(&cobra.Command{
		Use: "add NAME", Short: "Create or update a connection profile",
		Long: "Save the connection settings of a cluster under a name. The first profile becomes the current " +
			"profile. Commands use the current profile unless you pass --bootstrap, --config or --profile, or set " +
			"ODRADEK_BOOTSTRAP.\n\n" +
			"A profile stores the path of the client properties file. It does not store credentials.",
		Example: `  odradek profile add test --bootstrap 127.0.0.1:19092
  odradek profile add shop-prod --bootstrap broker-1:9092,broker-2:9092 --config client.properties`,
		Args: args(cobra.ExactArgs(1), "a profile name"),

		Annotations: cmdclass.Routine.Annotations(),
	}, func(s *session, args []string) error {
		name := args[0]
		if !profileName().MatchString(name) {
			return usagef("invalid profile name %q: use letters, digits, dots, underscores and hyphens", name)
		}
		if err := checkProfileRegistry(registry); err != nil {
			return err
		}
		p := profile{Bootstrap: bootstrap, Registry: registry}
		if bootstrap == "" && file == "" {
			return usagef("missing cluster address: specify --bootstrap HOST:PORT, or --config with a file that sets " +
				"bootstrap.servers")
		}
		client, err := clientlib.New(clientlib.Config{Bootstrap: bootstrap})
		if err != nil && bootstrap != "" {
			return usage{err}
		}
		if err == nil {
			client.Close()
		}
		if file != "" {
			if p.Config, err = checkProfileConfig(file, bootstrap == ""); err != nil {
				return err
			}
		}
		list, err := readProfiles()
		if err != nil {
			return err
		}
		if list.Profiles[name] = p; list.Current == "" {
			list.Current = name
		}
		if err := list.write(); err != nil {
			return err
		}
		if list.Current != name {
			s.say("odradek: the current profile is still %s; run odradek profile use %s to switch", list.Current, name)
		}
		return s.showProfiles(list, name)
	})
	cmd.Flags().StringVarP(&bootstrap, "bootstrap", "b", "", "comma-separated bootstrap brokers, as HOST:PORT")
	cmd.Flags().StringVar(&file, "config", "", "client properties file in Kafka's format")
	cmd.Flags().StringVar(&registry, "registry", "", "URL of the schema registry (default: the cluster's own registry)")
	return cmd
}

// checkProfileConfig checks that a client.properties file can be parsed, and returns its absolute path. With
// needsBootstrap, the file must set bootstrap.servers.
func checkProfileConfig(file string, needsBootstrap bool) (string, error) {
	path, err := filepath.Abs(file)
	if err != nil {
		return "", err
	}
	text, err := textfile.ReadUnchecked(path, settingsMax)
	if err != nil {
		return "", usagef("--config: %w", err)
	}
	entries, err := propertyfile.Parse(text)
	if err != nil {
		return "", usagef("--config %s: %w", file, err)
	}
	for _, e := range entries {
		needsBootstrap = needsBootstrap && e.Key != "bootstrap.servers"
	}
	if needsBootstrap {
		return "", usagef("%s does not set bootstrap.servers: specify --bootstrap HOST:PORT", file)
	}
	return path, nil
}

func profileUse() *cobra.Command {
	return localCommand(&cobra.Command{
		Use: "use NAME", Short: "Set the current connection profile",
		Long: "Set the profile that commands use unless you pass --bootstrap, --config or --profile, or set " +
			"ODRADEK_BOOTSTRAP.",
		Example: `  odradek profile use shop-prod
  odradek topic list --profile test           # use another profile for one command`,
		Args: args(cobra.ExactArgs(1), "a profile name"), ValidArgsFunction: completeProfiles,

		Annotations: cmdclass.Routine.Annotations(),
	}, func(s *session, args []string) error {
		list, err := readProfiles()
		if err != nil {
			return err
		}
		if _, err := list.find(args[0]); err != nil {
			return err
		}
		list.Current = args[0]
		if os.Getenv(bootstrapVariable) != "" {
			s.say("odradek: %s is set and overrides the current profile", bootstrapVariable)
		}
		if err := list.write(); err != nil {
			return err
		}
		return s.showProfiles(list, args[0])
	})
}

func profileList() *cobra.Command {
	return localCommand(&cobra.Command{
		Use: "list", Short: "List connection profiles",
		Long: "List the name, bootstrap brokers and client properties file of each profile, and mark the " +
			"current profile.",
		Example: `  odradek profile list
  odradek profile list -o json`,
		Args: args(cobra.NoArgs, "no arguments"),

		Annotations: cmdclass.Routine.Annotations(),
	}, func(s *session, _ []string) error {
		list, err := readProfiles()
		if err != nil {
			return err
		}
		if len(list.Profiles) == 0 {
			s.say("no profiles; create one with odradek profile add NAME --bootstrap HOST:PORT")
		}
		return s.showProfiles(list, list.names()...)
	})
}

func profileDelete() *cobra.Command {
	cmd := localCommand(&cobra.Command{
		Use: "delete NAME...", Short: "Delete connection profiles",
		Long: "Delete connection profiles and print their names. The clusters and the client properties files are " +
			"not affected.", Example: "  odradek profile delete test",
		Args: args(cobra.MinimumNArgs(1), "one or more profile names"), ValidArgsFunction: completeProfiles,

		Annotations: cmdclass.Destructive.Annotations(),
	}, func(s *session, args []string) error {
		list, err := readProfiles()
		if err != nil {
			return err
		}
		var lines [][]string
		for _, name := range args {
			if _, err := list.find(name); err != nil {
				return err
			}
			if delete(list.Profiles, name); list.Current == name {
				list.Current = ""
			}
			lines = append(lines, []string{name})
		}
		if s.isDryRun() {
			s.would("delete %s", count(int64(len(args)), "profile"))
		} else if err := list.write(); err != nil {
			return err
		}
		return s.show(args, []string{"NAME"}, lines, nil)
	})
	return cmdclass.WithDryRun(cmd)
}

func (s *session) showProfiles(list *profiles, names ...string) error {
	all, lines := []profileJSON{}, [][]string{}
	for _, name := range names {
		p := list.Profiles[name]
		mark := ""
		if name == list.Current {
			mark = "used"
		}
		all = append(all, profileJSON{name, p.Bootstrap, p.Config, name == list.Current, p.Registry})
		lines = append(lines, []string{name, p.Bootstrap, p.Config, mark})
	}
	return s.show(all, []string{"NAME", "BOOTSTRAP", "CONFIG", "CURRENT"}, lines, nil)
}

func completeProfiles(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	list, err := readProfiles()
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	return list.names(), cobra.ShellCompDirectiveNoFileComp
}

// printProfile prints the name of the implicitly selected profile, if stderr is a terminal.
func (s *session) printProfile(name string) {
	if terminal(s.cmd.ErrOrStderr()) {
		s.say("%s", fmt.Sprintf("odradek: using profile %s", name))
	}
}
