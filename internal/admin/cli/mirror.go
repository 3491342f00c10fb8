package cli

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/core/security"
	"odradek/internal/admin/cli/mirrorcmd"
)

// Mirror returns the command `odradek mirror`.
func Mirror() *cobra.Command {
	parent := group("mirror", "Manage mirrors of other clusters, for migration and disaster recovery")
	for _, c := range mirrorcmd.Commands(ReadClientFile) {
		if c.Annotations[mirrorcmd.TakesTopicConfigs] != "" {
			c.Annotations[configsOfTopic] = "yes"
		}
		cmd := wrapSubcommand(c)
		if usage := c.Annotations[mirrorcmd.Waits]; usage != "" {
			timeout := cmd.Flags().Lookup("timeout")
			timeout.Usage, timeout.DefValue = usage, mirrorcmd.DefaultWait.String()
		}
		parent.AddCommand(cmd)
	}
	return parent
}

// ReadClientFile reads a client properties file that must have bootstrap.servers and all credentials. It does not use
// profiles, ODRADEK_BOOTSTRAP or the terminal.
func ReadClientFile(path string) (clientlib.Config, error) {
	cmd := &cobra.Command{}
	cmd.SetErr(io.Discard)
	bootstrap := cmd.Flags().String("bootstrap", "", "")
	read, err := settingsFiles(cmd, [][2]string{{clientFileSource, path}})
	if err != nil {
		return clientlib.Config{}, errors.New(err.Error()) // drop the exit code of a usage error
	}
	cfg, err := parseSettings(read.given)
	if err != nil {
		return clientlib.Config{}, errors.New(err.Error())
	}
	if strings.TrimSpace(*bootstrap) == "" {
		return clientlib.Config{}, fmt.Errorf("%s has no bootstrap.servers: add the brokers of the source", path)
	}
	cfg.askPassword = func(user string) (security.Secret, error) {
		return "", fmt.Errorf("%s has no password for the user %s: set sasl.password or sasl.jaas.config", path, user)
	}
	if err := cfg.secure(read.sources); err != nil {
		return clientlib.Config{}, read.sources.Annotate(err, "sasl.mechanism", "security.protocol")
	}
	cfg.client.Bootstrap = *bootstrap
	return cfg.client, nil
}

// clientFileSource is the source label of a client properties file that was not given by a flag of this command.
const clientFileSource = "client file"
