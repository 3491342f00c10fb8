package schemacmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"odradek/internal/admin/schemas"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/textfile"
)

func checkCommand() Command {
	cmd := &cobra.Command{
		Use: "check SUBJECT FILE", Short: "Check whether a schema is compatible with a subject",
		Args: cobra.ExactArgs(2),
		Long: "Check the schema in FILE, or in stdin if FILE is -, against the subject's compatibility level, " +
			"without registering it. If the schema is incompatible, the command prints each difference and exits " +
			"with code 1.",
		Example: "  odradek schema check orders-value order.avsc",

		Annotations: cmdclass.Routine.Annotations(),
	}
	file := addSchemaFlags(cmd)
	return Command{cmd, "a subject and a file", func(ctx context.Context, s *Session, args []string) error {
		subject, name := args[0], textfile.ArgumentName(args[1])
		client, loaded, err := file.load(ctx, s, subject, args[1])
		if err != nil {
			return err
		}
		var response struct {
			Compatible bool     `json:"is_compatible"`
			Messages   []string `json:"messages"`
		}
		path := schemas.Path("/compatibility/subjects", subject) + "/versions"
		query := fmt.Sprintf("?verbose=true&normalize=%t", file.normalize)
		err = client.Do(ctx, http.MethodPost, path+query, loaded, &response)
		if err != nil && ignoreMissing(err) == nil { // some registries need a version
			err = client.Do(ctx, http.MethodPost, path+"/latest"+query, loaded, &response)
		}
		if err == nil && len(response.Messages) == 1 && strings.HasPrefix(response.Messages[0], "Invalid schema") {
			err = errors.New(response.Messages[0]) // with verbose, a registry reports it as a difference
		}
		if errorCode(err) == codeNoSubject {
			response.Compatible = true
		} else if err != nil {
			return fmt.Errorf("cannot check %s: %w", name, err)
		}
		if _, err := client.Versions(ctx, subject, false); errorCode(err) == codeNoSubject {
			s.Log("odradek: warning: the subject %s has no versions, so every valid schema is compatible", subject)
		}
		if err := showVerdict(s, response.Compatible, response.Messages); err != nil || response.Compatible {
			return err
		}
		return fmt.Errorf("%s is not compatible with the subject %s", name, subject)
	}}
}

func showVerdict(s *Session, compatible bool, lines []string) error {
	if s.JSON {
		return s.Show(map[string]any{"compatible": compatible, "differences": append([]string{}, lines...)}, nil, nil,
			nil)
	}
	if compatible {
		lines = []string{"compatible"}
	}
	for _, line := range lines { // a table would truncate them
		if _, err := fmt.Fprintln(s.Command.OutOrStdout(), line); err != nil {
			return err
		}
	}
	return nil
}
