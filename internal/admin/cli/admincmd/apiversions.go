package admincmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/input/cmdclass"
)

type apiVersionJSON struct {
	Broker int32  `json:"broker"`
	Key    int16  `json:"key"`
	Name   string `json:"name"`
	Min    int16  `json:"min"`
	Max    int16  `json:"max"`
}

// APIVersions returns odradek cluster api-versions.
func APIVersions() subcommand.Command {
	cmd := &cobra.Command{
		Use: "api-versions", Short: "List the Kafka API versions that each broker supports",
		Long: "List the range of versions that each online broker supports for each request type. To list those of " +
			"this binary without a cluster, use odradek version --apis.",
		Example: "  odradek cluster api-versions | grep -w Produce",
		Args:    cobra.NoArgs,

		Annotations: cmdclass.Routine.Annotations(),
	}
	action := func(ctx context.Context, s *subcommand.Session, _ []string) error {
		cluster, err := s.Admin().Cluster(ctx)
		list, lines := []apiVersionJSON{}, [][]string{}
		for _, b := range cluster.Brokers {
			versions, brokerErr := s.Admin().APIVersions(ctx, b.ID)
			err = errors.Join(err, brokerErr)
			for _, v := range versions {
				list = append(list, apiVersionJSON{b.ID, v.Key, v.Name, v.Min, v.Max})
				lines = append(lines, []string{fmt.Sprint(b.ID), fmt.Sprint(v.Key), v.Name, fmt.Sprint(v.Min),
					fmt.Sprint(v.Max)})
			}
		}
		return s.Show(list, []string{"BROKER", "KEY", "NAME", "MIN", "MAX"}, lines, err)
	}
	return subcommand.Command{Command: cmd, Arguments: "no arguments", Action: action}
}
