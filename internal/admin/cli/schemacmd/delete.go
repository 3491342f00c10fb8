package schemacmd

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"odradek/clientlib/schema"
	"odradek/internal/admin/schemas"
	"odradek/internal/base/input/cmdclass"
)

func deleteCommand() Command {
	cmd := &cobra.Command{
		Use: "delete SUBJECT[@VERSION]", Short: "Delete a subject or one version", Args: cobra.ExactArgs(1),
		Long: "Soft-delete one version or all versions of a subject, and print them. Consumers can still decode " +
			"records that use a soft-deleted schema.\n\n" +
			"To remove soft-deleted versions, repeat the command with --permanent. Records that use those schemas " +
			"can then no longer be decoded, unless another subject has the same schema.",
		Example: "  odradek schema delete orders-value@1\n  odradek schema delete orders-value@1 --permanent",

		Annotations: cmdclass.Destructive.Annotations(),
	}
	permanent := cmd.Flags().Bool("permanent", false, "permanently remove versions that are already soft-deleted")
	return Command{cmdclass.WithDryRun(cmd), "one subject", func(ctx context.Context, s *Session, args []string) error {
		subject, version, err := schemas.SplitVersion(args[0])
		if err != nil {
			return err
		}
		client, err := s.Connect(ctx)
		if err != nil {
			return err
		}
		if cmdclass.IsDryRun(cmd) {
			return previewDeletion(ctx, s, client, subject, version, *permanent)
		}
		versions, err := schemas.DeleteVersions(ctx, client, subject, version, *permanent)
		switch code := errorCode(err); {
		case code == codeSubjectNotSoftDeleted || code == codeVersionNotSoftDeleted:
			return fmt.Errorf("%s is not soft-deleted: first run this command without --permanent", args[0])
		case code == codeSubjectSoftDeleted || code == codeVersionSoftDeleted:
			return exitError{fmt.Errorf("%s is already soft-deleted: add --permanent to remove it", args[0]),
				exitNotFound}
		case err != nil:
			return err
		}
		var lines [][]string
		for _, deleted := range versions {
			lines = append(lines, []string{subject, strconv.Itoa(deleted)})
		}
		result := map[string]any{"subject": subject, "versions": versions, "permanent": *permanent}
		return s.Show(result, []string{"SUBJECT", "DELETED VERSION"}, lines, nil)
	}}
}

// previewDeletion prints the versions that schemas.DeleteVersions would delete.
func previewDeletion(
	ctx context.Context, s *Session, client *schema.Client, subject string, version int, permanent bool,
) error {
	var live, versions []int
	path, verb := schemas.Path("/subjects", subject)+"/versions", "soft-delete"
	err := client.Do(ctx, http.MethodGet, path+"?deleted="+strconv.FormatBool(permanent), nil, &versions)
	if err == nil && permanent {
		verb, err = "permanently delete", ignoreMissing(client.Do(ctx, http.MethodGet, path, nil, &live))
	}
	switch {
	case err != nil:
		return err
	case version == schema.Latest && len(versions) > 0:
		versions = []int{slices.Max(versions)}
	case slices.Contains(versions, version):
		versions = []int{version}
	case version != 0:
		return exitError{fmt.Errorf("%s has no version %d: it has %v", subject, version, versions), exitNotFound}
	}
	var lines [][]string
	for _, v := range versions {
		if slices.Contains(live, v) {
			return fmt.Errorf("%s@%d is not soft-deleted: first run this command without --permanent", subject, v)
		}
		lines = append(lines, []string{subject, strconv.Itoa(v)})
	}
	s.Log("dry run: would %s these versions of %s, unless another schema references them", verb, subject)
	result := map[string]any{"subject": subject, "versions": versions, "permanent": permanent}
	return s.Show(result, []string{"SUBJECT", "VERSION"}, lines, nil)
}
