package cli

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/internal/admin/console"
	"odradek/internal/base/input/shell"
)

// consoleConnection returns the flags with which the commands on the console's pages connect as the console does. Call
// it before connecting, which consumes --config.
func consoleConnection(cmd *cobra.Command) console.Connection {
	hasFile := cmd.Flags().Changed("config") || slices.ContainsFunc(kafkaFileFlags, cmd.Flags().Changed)
	flags := connectionFlagsWith(cmd, absolutePath) // the user pastes the commands into another shell
	given := common{profile: cmd.Flag("profile").Value.String()}
	profile, _, _ := given.selectedProfile(cmd, hasFile) // connecting reports the error
	if profile != given.profile {
		flags += " " + shell.Join("--profile", profile)
	}
	if url := cmd.Flag("registry").Value.String(); strings.ContainsAny(url, "@?") {
		flags += " -X " + registryURLKey + `="${SCHEMA_REGISTRY_URL:?}"`
	} else if url != "" {
		flags += " " + shell.Join("-X", registryURLKey+"="+url)
	}
	return console.Connection{Flags: strings.TrimSpace(flags), HasProfile: profile != ""}
}

func absolutePath(path string) string {
	if full, err := filepath.Abs(path); err == nil && strings.TrimSpace(path) != "" {
		return full
	}
	return path
}
