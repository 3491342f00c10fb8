package schemacmd

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"odradek/clientlib/schema"
	"odradek/internal/admin/schemas"
	"odradek/internal/base/input/cmdclass"
)

func getCommand() Command {
	cmd := &cobra.Command{
		Use: "get [SUBJECT[@VERSION]]", Short: "Print a schema", Args: cobra.MaximumNArgs(1),
		Long: "Print a version of a subject, or the schema with an ID. The default version is the latest. With " +
			"-o json, the output also has the ID, the version and the references.",
		Example: "  odradek schema get orders-value > order.avsc\n  odradek schema get orders-value@2 -o json\n" +
			"  odradek schema get --id 7",

		Annotations: cmdclass.Routine.Annotations(),
	}
	id := cmd.Flags().Int32("id", 0, "schema ID to look up instead of a subject")
	return Command{cmd, "one subject", func(ctx context.Context, s *Session, args []string) error {
		if cmd.Flags().Changed("id") == (len(args) == 1) {
			return usagef("specify either SUBJECT[@VERSION] or --id ID")
		}
		subject, version, err := schemas.SplitVersion(cmp.Or(args...))
		if err != nil {
			return err
		}
		client, err := s.Connect(ctx)
		if err != nil {
			return err
		}
		var found schema.Schema
		if subject == "" {
			found, err = client.ByID(ctx, int(*id))
		} else {
			found, err = client.Version(ctx, subject, cmp.Or(version, schema.Latest))
		}
		if err != nil || s.JSON {
			return s.Show(found, nil, nil, err)
		}
		_, err = fmt.Fprintln(cmd.OutOrStdout(), schemas.Indent(found.Text))
		return err
	}}
}
