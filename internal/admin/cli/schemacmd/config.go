package schemacmd

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib/schema"
	"odradek/internal/admin/schemas"
	"odradek/internal/base/input/cmdclass"
)

const (
	modeReadWrite = "READWRITE"
	modeImport    = "IMPORT"
)

var configFlags = []struct {
	name, help string
	values     []string
}{
	{"compatibility", "compatibility level to set", []string{"BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD",
		"FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE", "NONE"}},
	{"policy", "compatibilityPolicy to set for JSON Schema", []string{"STRICT", "LENIENT"}},
	{"mode", "mode to set", []string{modeReadWrite, "READONLY", "READONLY_OVERRIDE", modeImport}},
}

func configCommand() Command {
	cmd := &cobra.Command{
		Use: "config [SUBJECT]", Short: "Show or set the compatibility level and the mode", Args: cobra.MaximumNArgs(1),
		Long: "Apply the given changes, and print the settings that are in effect for a subject. Without a subject, " +
			"the command applies to the defaults of the registry.",
		Example: "  odradek schema config\n  odradek schema config orders-value --compatibility FULL_TRANSITIVE\n" +
			"  odradek schema config --mode READONLY",

		Annotations: cmdclass.Sensitive.Annotations(),
	}
	for _, flag := range configFlags {
		cmd.Flags().String(flag.name, "", flag.help+": "+strings.Join(flag.values, ", "))
		complete(cmd, flag.name, flag.values)
	}
	force := cmd.Flags().Bool("force", false, "allow --mode IMPORT although schemas exist")
	return Command{cmd, "at most one subject", func(ctx context.Context, s *Session, args []string) error {
		given := map[string]string{}
		for _, flag := range configFlags {
			value, _ := cmd.Flags().GetString(flag.name)
			given[flag.name] = strings.ToUpper(value)
			if cmd.Flags().Changed(flag.name) && !slices.Contains(flag.values, given[flag.name]) {
				return usagef("invalid --%s %q: expected one of %s", flag.name, value, strings.Join(flag.values, ", "))
			}
		}
		client, err := s.Connect(ctx)
		if err == nil {
			err = configure(ctx, client, cmp.Or(args...), configChange{given["compatibility"], given["policy"]},
				given["mode"], *force)
		}
		if err != nil {
			return err
		}
		return showConfig(ctx, s, client, cmp.Or(args...))
	}}
}

type configChange struct {
	Level  string `json:"compatibility,omitempty"`
	Policy string `json:"compatibilityPolicy,omitempty"`
}

func configure(
	ctx context.Context, client *schema.Client, subject string, change configChange, mode string, force bool,
) (err error) {
	readOnly := strings.HasPrefix(mode, "READONLY") // such a mode also blocks changes of the configuration
	if mode != "" && !readOnly {
		err = setMode(ctx, client, subject, mode, force)
	}
	if err == nil && change != (configChange{}) {
		err = client.Do(ctx, http.MethodPut, schemas.Path("/config", subject), change, nil)
	}
	if err == nil && readOnly {
		err = setMode(ctx, client, subject, mode, force)
	}
	return err
}

func setMode(ctx context.Context, client *schema.Client, subject, mode string, force bool) error {
	path := schemas.Path("/mode", subject) + "?force=" + strconv.FormatBool(force)
	return client.Do(ctx, http.MethodPut, path, map[string]string{"mode": mode}, nil)
}

func showConfig(ctx context.Context, s *Session, client *schema.Client, subject string) error {
	var result struct {
		Level  string `json:"compatibilityLevel"`
		Policy string `json:"compatibilityPolicy"`
		Mode   string `json:"mode"`
	}
	result.Policy, result.Mode = string(schema.Strict), modeReadWrite
	get := func(collection string) error {
		return client.Do(ctx, http.MethodGet, schemas.Path(collection, subject)+"?defaultToGlobal=true", nil, &result)
	}
	if err := get("/config"); err != nil {
		return err
	}
	if err := ignoreMissing(get("/mode")); err != nil {
		return err
	}
	return s.Show(result, []string{"COMPATIBILITY", "POLICY", "MODE"},
		[][]string{{result.Level, result.Policy, result.Mode}}, nil)
}
