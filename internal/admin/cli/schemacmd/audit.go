package schemacmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/formats"
	"odradek/clientlib/schema/protobuf"
	"odradek/internal/admin/schemas"
	"odradek/internal/base/input/cmdclass"
)

// renumbered is a line of the output of odradek schema audit.
type renumbered struct {
	Subject string `json:"subject"`
	Version int    `json:"version"`
	ID      int    `json:"id"`
	Message string `json:"message"`
	ReadAs  string `json:"readAs,omitempty"`
}

func auditCommand() Command {
	cmd := &cobra.Command{
		Use: "audit", Short: "List Protobuf messages that consumers can read as another type", Args: cobra.NoArgs,
		Long: "List the messages that follow a map field or a group in a registered Protobuf schema, including " +
			"soft-deleted versions. Generated code and Java's deserializer give such a message different indexes. " +
			"READ AS is the type that consumers get if the producer used the index of generated code, or - if no " +
			"message has that index. The command exits with code 1 if it finds a message or cannot parse a schema.",
		Example: "  odradek schema audit\n  odradek schema audit -o json",

		Annotations: cmdclass.Routine.Annotations(),
	}
	return Command{cmd, "no arguments", func(ctx context.Context, s *Session, _ []string) error {
		client, err := s.Connect(ctx)
		if err != nil {
			return err
		}
		subjects, err := client.Subjects(ctx, true)
		if err != nil {
			return err
		}
		bySubject, failures := make([][]renumbered, len(subjects)), make([]error, len(subjects))
		if err := schemas.ForEach(ctx, len(subjects), func(ctx context.Context, i int) error {
			bySubject[i], failures[i] = auditSubject(ctx, client, subjects[i])
			return nil // one invalid schema must not hide the others
		}); err != nil {
			return err
		}
		found, err := append([]renumbered{}, slices.Concat(bySubject...)...), errors.Join(failures...)
		var lines [][]string
		for _, r := range found {
			lines = append(lines,
				[]string{r.Subject, strconv.Itoa(r.Version), strconv.Itoa(r.ID), r.Message, cmp.Or(r.ReadAs, "-")})
		}
		if len(found) == 0 && err == nil {
			s.Log("no message has two indexes")
		} else if err == nil {
			err = errors.New(`some messages have two indexes; see "Protobuf message indexes" in the manual`)
		}
		return cmp.Or(s.Show(found, []string{"SUBJECT", "VERSION", "ID", "MESSAGE", "READ AS"}, lines, nil), err)
	}}
}

func auditSubject(ctx context.Context, client *schema.Client, subject string) (found []renumbered, failures error) {
	numbers, err := client.Versions(ctx, subject, true)
	if err != nil {
		return nil, ignoreMissing(err) // deleted in the meantime
	}
	for _, number := range numbers {
		var parsed schema.Parsed
		version, err := schemas.AnyVersion(ctx, client, subject, number)
		if err == nil && version.Type == schema.Protobuf {
			parsed, err = schema.NewSerde(client, formats.Parse).Parse(ctx, version)
		}
		if err != nil {
			failures = errors.Join(failures, fmt.Errorf("cannot check %s@%d: %w", subject, number, err))
		}
		for _, r := range protobuf.FindRenumbered(parsed) {
			found = append(found, renumbered{subject, number, version.ID, r.Message, r.ReadAs})
		}
	}
	return found, failures
}
