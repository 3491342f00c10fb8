package schemacmd

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"odradek/clientlib/schema"
	"odradek/internal/admin/schemas"
	"odradek/internal/base/input/cmdclass"
)

// summary identifies a version in the output.
type summary struct {
	Subject string      `json:"subject"`
	Version int         `json:"version"`
	ID      int         `json:"id"`
	Type    schema.Type `json:"schemaType"`
	Deleted bool        `json:"deleted,omitempty"`
}

var summaryHeadings = []string{"SUBJECT", "VERSION", "ID", "TYPE"}

func summarize(s schema.Schema) summary {
	return summary{Subject: s.Subject, Version: s.Version, ID: s.ID, Type: cmp.Or(s.Type, schema.Avro)}
}

func (s summary) row() []string {
	return []string{s.Subject, strconv.Itoa(s.Version), strconv.Itoa(s.ID), string(s.Type)}
}

func listCommand() Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List subjects", Args: cobra.NoArgs,
		Long:    "List each subject with the number, ID and type of its latest version.",
		Example: "  odradek schema list\n  odradek schema list --deleted -o json",

		Annotations: cmdclass.Routine.Annotations(),
	}
	deleted := cmd.Flags().Bool("deleted", false, "include soft-deleted subjects")
	return Command{cmd, "no arguments", func(ctx context.Context, s *Session, _ []string) error {
		client, err := s.Connect(ctx)
		if err != nil {
			return err
		}
		latest, err := latestVersions(ctx, client, *deleted)
		if err != nil {
			return err
		}
		if len(latest) == 0 {
			s.Log("no subjects; create one with odradek schema register SUBJECT FILE")
		}
		headings, lines := summaryHeadings, make([][]string, len(latest))
		if *deleted {
			headings = slices.Concat(headings, []string{"DELETED"})
		}
		for i, version := range latest {
			lines[i] = append(version.row(), strconv.FormatBool(version.Deleted))[:len(headings)]
		}
		return s.Show(latest, headings, lines, nil)
	}}
}

func latestVersions(ctx context.Context, client *schema.Client, deleted bool) ([]summary, error) {
	subjects, err := client.Subjects(ctx, deleted)
	if err != nil {
		return nil, err
	}
	// Some registries lack this route or truncate its result. The remaining subjects are read one by one.
	var bulk []summary
	_ = client.Do(ctx, http.MethodGet, "/schemas?latestOnly=true", nil, &bulk)
	known := map[string]summary{}
	for _, version := range bulk {
		if version.Type = cmp.Or(version.Type, schema.Avro); version.Version > known[version.Subject].Version {
			known[version.Subject] = version
		}
	}
	latest := make([]summary, len(subjects))
	err = schemas.ForEach(ctx, len(subjects), func(ctx context.Context, i int) (err error) {
		if latest[i] = known[subjects[i]]; latest[i].Version == 0 {
			latest[i], err = latestVersion(ctx, client, subjects[i], deleted)
		}
		return ignoreMissing(err) // deleted in the meantime
	})
	return slices.DeleteFunc(latest, func(s summary) bool { return s.Version == 0 }), err
}

func latestVersion(ctx context.Context, client *schema.Client, subject string, deleted bool) (summary, error) {
	found, err := client.Version(ctx, subject, schema.Latest)
	elsewhere := err == nil && found.Subject != subject // a registry also searches the other contexts
	if !deleted || schemas.Status(err) != http.StatusNotFound && !elsewhere {
		return summarize(found), err
	}
	versions, err := client.Versions(ctx, subject, true)
	if len(versions) > 0 {
		found, err = schemas.AnyVersion(ctx, client, subject, slices.Max(versions))
	}
	result := summarize(found)
	result.Deleted = true
	return result, err
}
