package cli

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// The commands accept the names and flags of rpk and kcat where they mean the same. Otherwise the error names the
// equivalent.

// selectsBrokers marks a command in which -b and --brokers select brokers, and are not forms of --bootstrap.
const selectsBrokers = "selects brokers"

var rpkAliases = map[string][]string{
	"acl add": {"create"}, "user add": {"create", "update"}, "profile add": {"create"}, "schema register": {"create"},
	"acl list": {"ls"}, "user list": {"ls"}, "group list": {"ls"}, "profile list": {"ls"}, "schema list": {"ls"},
	"cluster info": {"metadata"}, "group delete-offsets": {"offset-delete"},
}

// AddRPKCommands adds rpk's command names to a tree that contains Commands and Schema.
func AddRPKCommands(root *cobra.Command) {
	for _, parent := range root.Commands() {
		for _, cmd := range parent.Commands() {
			cmd.Aliases = append(cmd.Aliases, rpkAliases[parent.Name()+" "+cmd.Name()]...)
		}
		if parent.Name() != "topic" {
			continue
		}
		for _, cmd := range []*cobra.Command{produceCommand(), consumeCommand()} {
			cmd.Short, cmd.Long, cmd.Example = "Same as odradek "+cmd.Name(), "", ""
			parent.AddCommand(cmd)
		}
	}
}

// rpkCommands are not aliases, because their arguments or their effects differ.
var rpkCommands = map[string]string{
	"security":             "odradek acl or odradek user",
	"registry":             "odradek schema",
	"acl user":             "odradek user",
	"cluster config":       "odradek config describe --brokers, or odradek config alter --brokers KEY=VALUE",
	"cluster logdirs":      "odradek broker dirs",
	"cluster quotas":       "odradek quota",
	"group seek":           "odradek group reset-offsets GROUP --all-topics --to-earliest --execute, or another target",
	"topic add-partitions": "odradek topic alter NAME -p TOTAL",
	"topic alter-config":   "odradek topic alter NAME -c KEY=VALUE",
	"topic trim-prefix":    "odradek topic delete-records TOPIC:PARTITION --before OFFSET",
}

// rpkFlag returns our name for a long flag of rpk, or "".
func rpkFlag(cmd *cobra.Command, name string) string {
	switch {
	case name == "brokers" && cmd.Annotations[selectsBrokers] == "":
		return "bootstrap"
	case name == "num" && cmd.Name() == "consume":
		return "count"
	case name == "topic-config" && cmd.Annotations[configsOfTopic] != "":
		return "config"
	}
	return ""
}

// foreignFlags are flags that our command lacks. command is the end of its path, and the first match applies.
var foreignFlags = []struct{ command, flags, hint string }{
	{"consume", "-c", "use -n COUNT"},
	{"consume", "-G", "use -g GROUP"},
	{"consume", "-K -D", `use a format string, such as -f '%k:%v\n'`},
	{"consume", "-s --use-schema-registry", "use --decode"},
	{"consume", "-r", "list the topics as arguments; for a schema registry, use --registry URL"},
	{"consume", "--read-committed", "use -X isolation.level=read_committed"},
	{"consume", "-C -q -u", "omit the flag"},
	{"produce", "-P", "omit the flag"},
	{"produce", "-K -f --format", "each line is a record; use -k SEPARATOR to split it into key and value"},
	{"produce", "-l", "redirect the file to standard input with < FILE"},
	{"topic create", "-d --dry", "use --dry-run"},
	{"acl delete", "-d --dry", "use --dry-run"},
	{"acl delete", "--allow-principal --deny-principal", "use --user NAME, with --permission allow or deny"},
	{"topic delete", "-r --regex", "list the topics as arguments"},
	{"topic describe", "-a -c -p -s", "omit the flag; for all configs, use odradek config describe --topic NAME"},
	{"user add", "-p --password --new-password", "use --new-password-file FILE, or omit the flag to get a prompt"},
	{"odradek", "-b -t -C -P -L -G", "start with a command, such as odradek consume TOPIC -b HOST:PORT (kcat -C), " +
		"odradek produce (-P) or odradek topic list (-L)"},
}

// foreignCommonFlags apply to all commands that connect to a cluster.
var foreignCommonFlags = map[string]string{"-J": "use -o json", "--format": "use -o json", "-F": "use --config FILE"}

// foreignFlagHint returns the alternative to an unknown flag of rpk or kcat, or "".
func foreignFlagHint(cmd *cobra.Command, err error) string {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return ""
	}
	flag := "--" + unknown.GetSpecifiedName()
	if unknown.GetSpecifiedShortnames() != "" {
		flag = flag[1:]
	}
	for _, f := range foreignFlags {
		if strings.HasSuffix(cmd.CommandPath(), f.command) && slices.Contains(strings.Fields(f.flags), flag) {
			return f.hint
		}
	}
	if cmd.Flags().Lookup("bootstrap") == nil {
		return ""
	}
	return foreignCommonFlags[flag]
}

var rpkProperties = map[string]string{
	"brokers": "-b HOST:PORT", "user": "-X sasl.username=NAME", "pass": "--password-file FILE",
	"tls.enabled": "-X security.protocol=SSL or SASL_SSL",
}

// withHabitHint extends the error of a command in which a flag appears to have the meaning of rpk or kcat.
func withHabitHint(cmd *cobra.Command, args []string, err error) error {
	if err == nil {
		return nil
	}
	given := func(name string) string {
		if f := cmd.Flags().Lookup(name); f != nil && f.Changed {
			return f.Value.String()
		}
		return ""
	}
	isAddress := func(arg string) bool { return strings.Contains(arg, ":") && !strings.Contains(arg, "=") }
	isConfigFile := func(arg string) bool {
		return strings.Contains(arg, "/") || filepath.Ext(arg) == ".conf" || filepath.Ext(arg) == ".properties"
	}
	switch notFormat := given("output") != "" && given("output") != "json"; {
	case notFormat && cmd.Name() == "consume":
		return fmt.Errorf("%w; for the start position, use --from with earliest, latest, an offset, -N or a time", err)
	case notFormat && cmd.Flags().Lookup("before") != nil:
		return fmt.Errorf("%w; for the offset, use --before", err)
	case notFormat && cmd.Flags().Lookup("file") != nil:
		return fmt.Errorf("%w; use --file for the output file, and --from for the start position", err)
	case strings.ContainsAny(given("broker"), ".:") || given("broker") == "localhost",
		cmd.Annotations[selectsBrokers] != "" && given("brokers") != "" && slices.ContainsFunc(args, isAddress):
		return fmt.Errorf("%w; in this command, only --bootstrap HOST:PORT sets the address", err)
	case strings.Contains(given("format"), "%s") && given("kcat") == "" && codeOf(err) == exitUsage:
		return fmt.Errorf("%w; for kcat's format strings, add --kcat", err)
	case given("follow") != "" && slices.ContainsFunc(args, isConfigFile):
		return fmt.Errorf("%w; -F means --follow: for client properties, use --config FILE", err)
	}
	properties, _ := cmd.Flags().GetStringArray("set")
	for _, property := range properties {
		if key, _, _ := strings.Cut(property, "="); rpkProperties[key] != "" {
			return fmt.Errorf("%w; instead of -X %s, use %s", err, key, rpkProperties[key])
		}
	}
	return err
}
