package cli

import (
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/clientlib/console"
	"odradek/internal/input/shell"
)

// consoleConnection returns the flags with which the commands on the console's pages connect as the console does. Call
// it before connecting, which consumes --config.
func consoleConnection(cmd *cobra.Command) console.Connection {
	hasFile := false
	for _, name := range append([]string{"config", "password-file"}, kafkaFileFlags...) {
		if f := cmd.Flag(name); f.Changed {
			makeAbsolute(f) // the user pastes the commands into another shell
			hasFile = hasFile || name != "password-file"
		}
	}
	flags := connectionFlags(cmd)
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

// makeAbsolute replaces the paths in a flag with absolute paths.
func makeAbsolute(f *pflag.Flag) {
	absolute := func(path string) string {
		if full, err := filepath.Abs(path); err == nil && strings.TrimSpace(path) != "" {
			return full
		}
		return path
	}
	list, ok := f.Value.(pflag.SliceValue)
	if !ok {
		_ = f.Value.Set(absolute(f.Value.String()))
		return
	}
	paths := list.GetSlice()
	for i := range paths {
		paths[i] = absolute(paths[i])
	}
	_ = list.Replace(paths)
}
