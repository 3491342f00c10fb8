package cli

import (
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"odradek/core/api"
	"odradek/internal/base/input/cmdclass"
	"odradek/node/buildinfo"
)

type versionJSON struct {
	Version  string    `json:"version"`
	Revision string    `json:"revision,omitempty"`
	Go       string    `json:"go"`
	Platform string    `json:"platform"`
	APIs     []apiJSON `json:"apis"`
}

type apiJSON struct {
	Key  int16  `json:"key"`
	Name string `json:"name"`
	Min  int16  `json:"min"`
	Max  int16  `json:"max"`
}

func versionCommand() *cobra.Command {
	var o output
	var apis bool
	cmd := &cobra.Command{
		Use: "version", Short: "Print the version and the supported Kafka APIs",
		Long: "Print the version of this binary. With --apis or -o json, also print the range of versions that " +
			"its broker supports for each Kafka API.",
		Example: "  odradek version\n  odradek version --apis\n  odradek version -o json",
		Args:    args(cobra.NoArgs, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.check(); err != nil {
				return err
			}
			v := built()
			var lines [][]string
			for _, r := range api.Served {
				v.APIs = append(v.APIs, apiJSON{int16(r.Key), r.Key.String(), r.Min, r.Max})
				lines = append(lines, []string{strconv.Itoa(int(r.Key)), r.Key.String(), strconv.Itoa(int(r.Min)), strconv.Itoa(int(r.Max))})
			}
			switch {
			case o.json():
				return writeJSON(cmd.OutOrStdout(), v)
			case apis:
				return rows(cmd.OutOrStdout(), []string{"KEY", "NAME", "MIN", "MAX"}, lines)
			}
			fmt.Fprintf(cmd.OutOrStdout(), "odradek %s\n", v)
			return nil
		},

		Annotations: cmdclass.Routine.Annotations(),
	}
	o.flag(cmd)
	cmd.Flags().BoolVar(&apis, "apis", false, "list the supported Kafka APIs and their versions")
	return cmd
}

func (v versionJSON) String() string { return fmt.Sprintf("%s %s %s", v.Version, v.Go, v.Platform) }

// Version is what odradek version tells of this binary.
func Version() string { return built().String() }

// built is what the linker knows of this binary.
func built() versionJSON {
	b := buildinfo.Get()
	return versionJSON{Version: b.Version, Revision: b.Revision, Go: b.Go, Platform: b.Platform}
}
