package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"odradek/internal/base/input/cmdclass"
	"odradek/node/configref"
)

// ConfigExplain returns the command `odradek config explain`.
func ConfigExplain() *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "explain KEY",
		Short: "Describe a configuration property",
		Long: `Describes a broker, topic, group or client property: its purpose, type, default and valid values,
and whether you can change it without a restart. For a Kafka property that Odradek ignores or
rejects, the output states that. The command does not connect to a cluster.`,
		Example: `  odradek config explain log.retention.ms
  odradek config explain min.insync.replicas -o json`,
		ValidArgsFunction: completeKeys,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) != 1 {
				return UsageError{errors.New("expected one configuration key, such as log.retention.ms")}
			}
			if err := checkOutputFormat(output); err != nil {
				return err
			}
			found, err := configref.Explain(args[0])
			if err != nil {
				return UsageError{err}
			}
			if output == "json" {
				e := json.NewEncoder(cmd.OutOrStdout())
				e.SetIndent("", "  ")
				return e.Encode(found)
			}
			var texts []string
			for i := range found {
				texts = append(texts, explanation(&found[i]))
			}
			_, err = io.WriteString(cmd.OutOrStdout(), strings.Join(texts, "\n"))
			return err
		},

		Annotations: cmdclass.Routine.Annotations(),
	}
	cmd.Flags().StringVarP(&output, "output", "o", "", "output format: json (default: text)")
	return cmd
}

func checkOutputFormat(output string) error {
	if output != "" && output != "json" {
		return UsageError{fmt.Errorf("invalid output format -o %s; use -o json, or omit -o for text", output)}
	}
	return nil
}

func completeKeys(_ *cobra.Command, args []string, prefix string) (keys []string, _ cobra.ShellCompDirective) {
	for _, p := range configref.All() {
		if len(args) == 0 && strings.HasPrefix(p.Key, prefix) && (keys == nil || keys[len(keys)-1] != p.Key) {
			keys = append(keys, p.Key)
		}
	}
	return keys, cobra.ShellCompDirectiveNoFileComp
}

var statusTexts = map[configref.Status]string{
	configref.Ignored:     "ignored: the node accepts this property, but it has no effect",
	configref.Unsupported: "not supported: the node rejects any value other than the default",
}

// explanation formats a property for a terminal.
func explanation(p *configref.Property) string {
	const width = 100
	var b strings.Builder
	fmt.Fprintf(&b, "%s (%s property)\n", p.Key, p.Scope)
	line := " "
	for word := range strings.FieldsSeq(p.Description) {
		if len(line)+1+len(word) > width {
			b.WriteString(line + "\n")
			line = " "
		}
		line += " " + word
	}
	b.WriteString(line + "\n")
	if p.Status == configref.Removed {
		return b.String()
	}
	b.WriteString("\n")
	field := func(name, value string) {
		if value != "" {
			fmt.Fprintf(&b, "  %-16s %s\n", name+":", value)
		}
	}
	field("Status", statusTexts[p.Status])
	field("Type", p.Type)
	field("Default", cmp.Or(p.Default, "(not set)"))
	if p.KafkaDefault != nil {
		field("Kafka's default", cmp.Or(*p.KafkaDefault, "(not set)"))
	}
	field("Broker property", p.BrokerKey)
	field("Valid values", p.Valid)
	switch {
	case p.Scope == configref.Client || p.Status != configref.Supported:
	case p.Dynamic:
		field("Dynamic", "yes (a change needs no restart)")
	default:
		field("Dynamic", "no (a change needs a restart)")
	}
	return b.String()
}
