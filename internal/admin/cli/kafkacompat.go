package cli

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/core/config"
	"odradek/internal/base/input/origin"
	"odradek/internal/base/input/propertyfile"
	"odradek/internal/base/input/textfile"
)

// The commands accept the flags of Apache Kafka's tools where they are unambiguous. Otherwise the error names the
// equivalent.

// kafkaFlags maps Kafka's flag names to ours, for each command. The key "" applies to all commands.
var kafkaFlags = map[string]map[string]string{
	"":        {"bootstrap-server": "bootstrap", "bootstrap-servers": "bootstrap", "broker-list": "bootstrap"},
	"create":  {"replication-factor": "replicas"},
	"alter":   {"delete-config": "delete"},
	"add":     {"allow-principal": "allow", "deny-principal": "deny"},
	"delete":  {"principal": "user"},
	"list":    {"principal": "user"},
	"consume": {"partitions": "partition", "max-messages": "count", "offset": "from", "consumer-property": "set", "command-property": "set"},
	"produce": {"compression-codec": "compression", "compression-type": "compression", "request-required-acks": "acks", "producer-property": "set", "command-property": "set"},
}

// acceptKafkaFlags makes a command accept Kafka's names for its flags.
func acceptKafkaFlags(cmd *cobra.Command) {
	cmd.Flags().SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		if ours := rpkFlag(cmd, name); ours != "" {
			return pflag.NormalizedName(ours)
		}
		for _, of := range []string{"", cmd.Name()} {
			if ours, ok := kafkaFlags[of][name]; ok {
				return pflag.NormalizedName(ours)
			}
		}
		return pflag.NormalizedName(name)
	})
	for _, file := range kafkaFileFlags {
		cmd.Flags().String(file, "", "client properties file, for compatibility with Kafka's tools")
		_ = cmd.Flags().MarkHidden(file)
	}
	if cmd.Annotations[configsOfTopic] == "" {
		cmd.Flags().StringArray("config", nil, "client properties file in Kafka's format; -X overrides its values")
	}
}

// kafkaFileFlags lists the flags with which Kafka's tools read a client.properties file.
var kafkaFileFlags = []string{"command-config", "producer.config", "consumer.config"}

// configsOfTopic marks a command whose --config flag accepts topic configs as well as file names.
const configsOfTopic = "configs of topic"

// clientFiles extracts the names of client configuration files from the flags.
func clientFiles(cmd *cobra.Command) (files [][2]string) {
	for _, flag := range kafkaFileFlags {
		if path, err := cmd.Flags().GetString(flag); err == nil && path != "" {
			files = append(files, [2]string{flag, path})
		}
	}
	f := cmd.Flags().Lookup("config")
	if f == nil {
		return files
	}
	if list, ok := f.Value.(pflag.SliceValue); ok {
		var others []string
		for _, value := range list.GetSlice() {
			if _, err := os.Stat(value); cmd.Annotations[configsOfTopic] != "" && err != nil {
				others = append(others, value)
			} else {
				files = append(files, [2]string{"config", value})
			}
		}
		_ = list.Replace(others)
	}
	return files
}

// topicFlag lets a command also accept its topic arguments with --topic.
func topicFlag(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().StringArrayP("topic", "t", nil, "topic name, for compatibility with Kafka's tools")
	_ = cmd.Flags().MarkHidden("topic")
	return cmd
}

// withTopics returns a command's arguments and the values of --topic.
func withTopics(cmd *cobra.Command, given []string) []string {
	if f := cmd.Flags().Lookup("topic"); f != nil && f.Hidden {
		if topics, err := cmd.Flags().GetStringArray("topic"); err == nil {
			return append(slices.Clone(given), topics...)
		}
	}
	return given
}

// settingsFiles reads a command's client configuration files and returns their entries in the form of -X, each with the
// flag that named the file. It ignores Java client properties that do not apply, such as serializers.
func settingsFiles(cmd *cobra.Command, files [][2]string) (*fileSettings, error) {
	read := &fileSettings{sources: origin.Sources{}}
	for _, file := range files {
		flag, path := file[0], file[1]
		if !strings.HasPrefix(flag, profileSource) && flag != clientFileSource {
			flag = "--" + flag
		}
		text, err := textfile.ReadUnchecked(path, settingsMax)
		if err != nil {
			return nil, usagef("%s: %w", flag, err)
		}
		if strings.TrimSpace(text) == "" {
			cmd.PrintErrf("odradek: warning: %s %s is empty\n", flag, path)
		}
		list, err := propertyfile.Parse(text)
		if err != nil {
			return nil, usagef("%s %s: %w", flag, path, err)
		}
		for _, w := range propertyfile.Check(path, text) {
			cmd.PrintErrln("odradek: warning:", w)
		}
		for _, p := range list {
			source := fmt.Sprintf("%s %s, line %d", flag, path, p.Line)
			if _, known := findSetting(p.Key); known {
				read.add(p.Key+"="+p.Value, source)
			} else if p.Key == bootstrapKey {
				if f := cmd.Flags().Lookup("bootstrap"); f != nil && !f.Changed {
					_ = f.Value.Set(propertyfile.Unquoted(p.Key, p.Value))
					read.sources[p.Key] = source
				}
			} else if near := misspelledSecurityKey(p.Key); near != "" {
				return nil, usagef("%s: unknown security property %s: did you mean %s?", source,
					config.Legible(p.Key), near)
			} else {
				read.ignored = append(read.ignored, config.Legible(p.Key))
			}
		}
	}
	return read, nil
}

// settingsMax limits the size of a client configuration file. One with certificates has a few kilobytes.
const settingsMax = 4 << 20

// misspelledSecurityKey returns the security property of which a key is probably a misspelling, or "". Ignoring such a
// key would make the connection less secure than intended.
func misspelledSecurityKey(key string) string {
	if k, _ := config.Known(key); k != nil {
		return ""
	}
	var names []string
	for _, k := range securityKeys {
		names = append(names, k.name)
	}
	return config.Near(strings.ToLower(key), names)
}

// unsupportedFlagHints gives the alternative for each unsupported flag of Kafka's tools.
var unsupportedFlagHints = map[string]string{
	"to": "use --to-earliest, --to-latest, --to-offset N or --to-datetime TIME",
	"timeout-ms": "consume exits at the end of the log by default; use --timeout 5s to limit " +
		"each request",
	"property": "use -f to format the output of consume, such as -f '%k\\t%v\\n', and -k to set " +
		"the key separator for produce",
	"formatter-property":            "use -f to format the output, such as -f '%k\\t%v\\n'",
	"reader-property":               "use -k to set the key separator",
	"formatter":                     "use -f or -o json to format the output",
	"whitelist":                     "pass the topic names as arguments",
	"include":                       "pass the topic names as arguments",
	"isolation-level":               "use -X isolation.level=read_committed",
	"under-replicated-partitions":   "use odradek topic partitions --only under-replicated",
	"unavailable-partitions":        "use odradek topic partitions --only offline",
	"allow-host":                    "use --host ADDRESS, and repeat the flag for each host",
	"deny-host":                     "use --host ADDRESS, and repeat the flag for each host",
	"remove":                        "use the command odradek acl delete",
	"entity-type":                   "use --topic NAME, --group ID, --broker ID or --brokers to select the resource",
	"entity-name":                   "use --topic NAME, --group ID or --broker ID to select the configuration",
	"entity-default":                "use --brokers to select the cluster-wide defaults",
	"add-config":                    "use odradek config alter --topic NAME KEY=VALUE",
	"zookeeper":                     "Odradek does not use ZooKeeper; use --bootstrap HOST:PORT to specify a broker",
	"port":                          "use --set listeners=PLAINTEXT://127.0.0.1:9092 to set the address and port",
	"override":                      "use --set key=value",
	"replica-assignment":            "add the partitions with -p, then use odradek cluster balance --apply FILE",
	"reassignment-json-file":        "use odradek cluster balance --apply FILE to apply a reassignment file",
	"disable-rack-aware-assignment": "Odradek assigns replicas automatically",
}

var unknownFlag = regexp.MustCompile(`^unknown flag: --([\w.-]+)$`)

// Explain adds the equivalent or intended flag to a flag error, if it is known.
func Explain(cmd *cobra.Command, err error) error {
	if words := cmd.Flags().Args(); !cmd.HasParent() && len(words) > 0 { // the word before the flag is not a command
		return NoCommand(cmd, words[0])
	}
	if words := cmd.Flags().Args(); len(words) > 0 && rpkCommands[cmd.Name()+" "+words[0]] != "" {
		return cmd.ValidateArgs(words)
	}
	if hint := foreignFlagHint(cmd, err); hint != "" {
		return fmt.Errorf("%w: %s", err, hint)
	}
	m := unknownFlag.FindStringSubmatch(err.Error())
	if m == nil {
		return err
	}
	for _, sub := range cmd.Commands() { // as in kafka-topics --create
		if sub.Name() == m[1] {
			return fmt.Errorf("%w: use the command %s", err, sub.CommandPath())
		}
	}
	if hint, ok := unsupportedFlagHints[m[1]]; ok {
		return fmt.Errorf("%w: %s", err, hint)
	}
	if near := suggestFlag(cmd, m[1]); near != "" {
		return fmt.Errorf("%w: did you mean --%s?", err, near)
	}
	return fmt.Errorf("%w: see %s --help", err, cmd.CommandPath())
}

// suggestFlag returns the flag of which a name is probably a misspelling, or "".
func suggestFlag(cmd *cobra.Command, typed string) string {
	words := &cobra.Command{SuggestionsMinimumDistance: 2} // Cobra suggests only commands, so wrap each flag
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			words.AddCommand(&cobra.Command{Use: f.Name, Run: func(*cobra.Command, []string) {}})
		}
	})
	if near := words.SuggestionsFor(typed); len(near) > 0 {
		return near[0]
	}
	return ""
}

// kafkaCommands maps the names of Kafka's tools to the equivalent commands.
var kafkaCommands = map[string]string{
	"list":                      "odradek topic list",
	"create":                    "odradek topic create NAME",
	"delete":                    "odradek topic delete NAME",
	"describe":                  "odradek topic describe NAME",
	"alter":                     "odradek topic alter NAME",
	"start":                     "odradek serve",
	"server":                    "odradek serve",
	"format":                    "odradek serve, which formats its log directories automatically",
	"storage":                   "odradek serve, which formats its log directories automatically",
	"kafka-storage":             "odradek serve, which formats its log directories automatically",
	"kafka-server-start":        "odradek serve --config FILE",
	"kafka-topics":              "odradek topic",
	"kafka-console-producer":    "odradek produce",
	"kafka-console-consumer":    "odradek consume",
	"kafka-configs":             "odradek config",
	"kafka-metadata-quorum":     "odradek quorum status",
	"kafka-cluster":             "odradek cluster info",
	"kafka-broker-api-versions": "odradek cluster api-versions",
	"kafka-dump-log":            "odradek dump",
	"kafka-log-dirs":            "odradek broker dirs",
	"kafka-producer-perf-test":  "go run ./bench",
	"kafka-consumer-groups":     "odradek group",
	"kafka-reassign-partitions": "odradek cluster balance and odradek cluster moves",
	"kafka-acls":                "odradek acl",
	"kafka-client-metrics":      "odradek config subscriptions and odradek config alter --client-metrics NAME",
	"kafka-delegation-tokens":   "odradek token",
	"kafka-delete-records":      "odradek topic delete-records",
	"kafka-features":            "odradek cluster features",
	"kafka-get-offsets":         "odradek topic offsets",
	"kafka-groups":              "odradek group list",
	"kafka-leader-election":     "odradek cluster elect",
	"kafka-share-groups":        "odradek group",
	"kafka-streams-groups":      "odradek group",
	"kafka-transactions":        "odradek txn",
	"drain":                     "odradek broker drain ID",
	"decommission":              "odradek broker drain ID",
	"balance":                   "odradek cluster balance",
	"rebalance":                 "odradek cluster balance",
}

// NoCommand returns the error for an unknown subcommand of root.
func NoCommand(root *cobra.Command, typed string) error {
	text := typed + ": no such command: "
	if hint, ok := kafkaCommands[strings.TrimSuffix(typed, ".sh")]; ok {
		return errors.New(text + "use " + hint)
	}
	if hint, ok := rpkCommands[typed]; ok {
		return errors.New(text + "use " + hint)
	}
	root.SuggestionsMinimumDistance = 2
	if near := root.SuggestionsFor(typed); len(near) > 0 {
		return fmt.Errorf("%sdid you mean %s %s?", text, root.Name(), near[0])
	}
	return fmt.Errorf("%ssee %s --help", text, root.Name())
}
