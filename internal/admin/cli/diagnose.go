package cli

import (
	"context"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"odradek/internal/admin/cli/diagnosecmd"
	"odradek/internal/base/input/shell"
)

func clusterDiagnose() *cobra.Command {
	cmd, options := diagnosecmd.New()
	onCluster(cmd, func(ctx context.Context, s *session, paths []string) error {
		if err := rejectEmptyFlags(cmd, "data", "from", "key-file", "source", "topic"); err != nil {
			return err
		}
		// The default address may belong to another cluster than the files.
		if len(paths) == 0 || options.Connection != "" || options.Bootstrap != "" {
			options.Client, options.CheckHealth = s.client, s.checkHealthAndLag
		}
		report, err := options.Diagnose(ctx, paths)
		if report == nil {
			return err
		}
		if !s.json() {
			diagnosecmd.Print(cmd.OutOrStdout(), report)
		} else if err := writeJSON(cmd.OutOrStdout(), report); err != nil {
			return err
		}
		return err
	})
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		options.Connection = connectionFlags(cmd) // connecting consumes --config
		if f := cmd.Flag("bootstrap"); f.Changed || os.Getenv(bootstrapVariable) != "" && options.Connection == "" {
			options.Bootstrap = f.Value.String()
		}
		return run(cmd, args)
	}
	return cmd
}

// publicSetting matches the client properties, as key=value, that cannot contain a secret.
var publicSetting = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[\w.]*\.(protocols?|mechanisms?|username|location|type|algorithm|suites|` +
		`keytab|principal|name|id|ms|bytes|class|method|scope|audience|region)=`)
})

// connectionFlags returns the connection flags of the command line other than --bootstrap, quoted for a shell. A shell
// variable replaces each value that may be a secret.
func connectionFlags(cmd *cobra.Command) string {
	return connectionFlagsWith(cmd, func(path string) string { return path })
}

// connectionFlagsWith is connectionFlags with a function that rewrites the paths of files.
func connectionFlagsWith(cmd *cobra.Command, rewrite func(path string) string) string {
	var words []string
	for _, name := range slices.Concat([]string{"profile", "password-file", "timeout"}, kafkaFileFlags) {
		if f := cmd.Flag(name); f.Changed {
			value := f.Value.String()
			if name != "profile" && name != "timeout" {
				value = rewrite(value)
			}
			words = append(words, shell.Join("--"+name, value))
		}
	}
	files, _ := cmd.Flags().GetStringArray("config")
	for _, file := range files {
		words = append(words, shell.Join("--config", rewrite(file)))
	}
	settings, _ := cmd.Flags().GetStringArray("set")
	for _, setting := range settings {
		word := shell.Quote(setting)
		if key, _, _ := strings.Cut(setting, "="); !publicSetting().MatchString(setting) {
			key = strings.TrimSpace(key)
			word = shell.Quote(key) + `="${` + strings.ToUpper(strings.ReplaceAll(key, ".", "_")) + `:?}"`
		}
		words = append(words, "-X "+word)
	}
	return strings.Join(words, " ")
}
