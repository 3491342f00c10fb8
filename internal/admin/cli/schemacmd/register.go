package schemacmd

import (
	"context"
	"fmt"
	"net/http"
	"strconv"

	"github.com/spf13/cobra"

	"odradek/internal/admin/schemas"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/textfile"
)

func registerCommand() Command {
	cmd := &cobra.Command{
		Use: "register SUBJECT FILE", Short: "Register a schema as the next version of a subject",
		Args: cobra.ExactArgs(2),
		Long: "Register the schema in FILE, or in stdin if FILE is -, and print its version and ID. If the subject " +
			"already has the schema, the command prints the existing version. By default, serializers use the " +
			"subjects TOPIC-key and TOPIC-value.",
		Example: "  odradek schema register orders-value order.avsc\n" +
			"  odradek schema register orders-value order.proto --reference money.proto=money@1",

		Annotations: cmdclass.Sensitive.Annotations(),
	}
	file := addSchemaFlags(cmd)
	return Command{cmd, "a subject and a file", func(ctx context.Context, s *Session, args []string) error {
		client, loaded, err := file.load(ctx, s, args[0], args[1])
		if err != nil {
			return err
		}
		registered, err := client.Register(ctx, args[0], loaded, file.normalize)
		if err != nil {
			return fmt.Errorf("cannot register %s: %w", textfile.ArgumentName(args[1]), err)
		}
		if registered.Version == 0 { // older registries return only the ID
			path := schemas.Path("/subjects", args[0]) + "?normalize=" + strconv.FormatBool(file.normalize)
			err = client.Do(ctx, http.MethodPost, path, loaded, &registered)
		}
		result := summarize(registered)
		return s.Show(result, summaryHeadings, [][]string{result.row()}, err)
	}}
}
