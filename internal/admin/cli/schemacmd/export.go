package schemacmd

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib/schema"
	"odradek/internal/admin/schemas"
	"odradek/internal/base/input/cmdclass"
)

// archive is the content of a registry, and the format of an export.
type archive struct {
	Settings []settings        `json:"settings,omitempty"`
	Schemas  []archivedVersion `json:"schemas"`
}

// settings holds the config and the mode that are set directly on a subject, a context or the registry. An empty
// Subject means the registry.
type settings struct {
	Subject string         `json:"subject"`
	Config  map[string]any `json:"config,omitempty"`
	Mode    string         `json:"mode,omitempty"`
}

type archivedVersion struct {
	schema.Schema
	Deleted bool `json:"deleted,omitempty"`
}

func exportCommand() Command {
	cmd := &cobra.Command{
		Use: "export", Short: "Print all schemas and settings as JSON", Args: cobra.NoArgs,
		Long: "Print every subject that you may read, with its IDs, versions, soft deletions and settings. Use the " +
			"output as a backup, or load it into another registry with odradek schema import.",
		Example: "  odradek schema export > schemas.json\n" +
			"  odradek schema export --registry http://old-registry:8081 | odradek schema import -",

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
		content, err := readRegistry(ctx, client, subjects, subjects)
		if err != nil {
			return err
		}
		encoder := json.NewEncoder(cmd.OutOrStdout())
		encoder.SetIndent("", "  ")
		encoder.SetEscapeHTML(false)
		return encoder.Encode(content)
	}}
}

// readRegistry reads the versions of the subjects, and the settings of the scopes, the contexts and the registry. It
// uses only the routes that every compatible registry has.
func readRegistry(ctx context.Context, client *schema.Client, subjects, scopes []string) (*archive, error) {
	var contexts []string
	if err := ignoreMissing(client.Do(ctx, http.MethodGet, "/contexts", nil, &contexts)); err != nil {
		return nil, err
	}
	scopes = append([]string{""}, scopes...)
	for _, name := range contexts {
		if name != "." && !strings.Contains(name, ":") {
			scopes = append(scopes, ":"+name+":")
		}
	}
	slices.Sort(scopes)
	scopes = slices.Compact(scopes)
	all, versions := make([]settings, len(scopes)), make([][]archivedVersion, len(subjects))
	err := schemas.ForEach(ctx, len(scopes), func(ctx context.Context, i int) (err error) {
		all[i], err = readSettings(ctx, client, scopes[i])
		return err
	})
	if err != nil {
		return nil, err
	}
	err = schemas.ForEach(ctx, len(subjects), func(ctx context.Context, i int) (err error) {
		if versions[i], err = readVersions(ctx, client, subjects[i]); err != nil {
			return fmt.Errorf("cannot read the subject %s: %w", subjects[i], err)
		}
		return nil
	})
	return &archive{
		Settings: slices.DeleteFunc(all, func(s settings) bool { return len(s.Config) == 0 && s.Mode == "" }),
		Schemas:  append([]archivedVersion{}, slices.Concat(versions...)...),
	}, err
}

func readSettings(ctx context.Context, client *schema.Client, scope string) (s settings, err error) {
	err = ignoreMissing(client.Do(ctx, http.MethodGet, schemas.Path("/config", scope), nil, &s.Config))
	if err == nil {
		err = ignoreMissing(client.Do(ctx, http.MethodGet, schemas.Path("/mode", scope), nil, &s))
	}
	maps.DeleteFunc(s.Config, func(_ string, value any) bool { return value == nil })
	s.Subject = scope
	return s, err
}

func readVersions(ctx context.Context, client *schema.Client, subject string) (versions []archivedVersion, err error) {
	numbers, err := client.Versions(ctx, subject, true)
	if err != nil {
		return nil, err
	}
	live, err := client.Versions(ctx, subject, false)
	if ignoreMissing(err) != nil {
		return nil, err
	}
	for _, number := range numbers {
		found, err := schemas.AnyVersion(ctx, client, subject, number)
		if err != nil {
			return nil, err
		}
		_, isLive := slices.BinarySearch(live, number)
		found.Subject = subject
		versions = append(versions, archivedVersion{found, !isLive})
	}
	return versions, nil
}
