package schemacmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"odradek/clientlib/schema"
	"odradek/internal/admin/schemas"
	"odradek/internal/base/input/cmdclass"
)

func importCommand() Command {
	cmd := &cobra.Command{
		Use: "import FILE", Short: "Load exported schemas with their IDs and versions", Args: cobra.ExactArgs(1),
		Long: "Load the output of odradek schema export from FILE, or from stdin if FILE is -. The command preserves " +
			"IDs, versions, soft deletions, configurations and the modes of subjects. It skips versions that the " +
			"registry already has, so you can repeat it.\n\n" +
			"While the command runs, the registry is in IMPORT mode and rejects new schemas from other clients.",
		Example: "  odradek schema import schemas.json",

		Annotations: cmdclass.Sensitive.Annotations(),
	}
	reuseIDs := cmd.Flags().Bool("reuse-deleted-ids", false,
		"allow other schemas to take permanently deleted IDs; no record may use those IDs")
	return Command{cmd, "a file", func(ctx context.Context, s *Session, args []string) error {
		content, err := readArchive(cmd, args[0])
		if err != nil {
			return err
		}
		job := importJob{log: s.Log, modes: map[string]string{}, finalModes: map[string]string{}, reuseIDs: *reuseIDs}
		if job.client, err = s.Connect(ctx); err != nil {
			return err
		}
		if err := job.plan(ctx, content); err != nil {
			return err
		}
		err = job.apply(ctx)
		for _, wanted := range content.Settings {
			// Do not import the global mode, because the source registry is often read-only only for the duration of
			// the migration.
			if err == nil && wanted.Mode != "" && wanted.Subject != "" {
				job.finalModes[wanted.Subject] = wanted.Mode
			}
		}
		if err := errors.Join(err, job.finish(context.WithoutCancel(ctx))); err != nil {
			return err
		}
		imported, present := len(job.register), len(content.Schemas)-len(job.register)
		return s.Show(map[string]int{"imported": imported, "present": present},
			[]string{"IMPORTED", "ALREADY PRESENT"}, [][]string{{strconv.Itoa(imported), strconv.Itoa(present)}}, nil)
	}}
}

// importJob holds the differences between an export and the target registry.
type importJob struct {
	client           *schema.Client
	log              func(format string, args ...any)
	register, delete []*archivedVersion
	configs          []settings
	modes            map[string]string // the current modes, by scope
	finalModes       map[string]string
	reuseIDs         bool
}

func (j *importJob) plan(ctx context.Context, content *archive) error {
	scopes := map[string]bool{}
	for i := range content.Schemas {
		scopes[content.Schemas[i].Subject] = true
	}
	for _, s := range content.Settings {
		scopes[s.Subject] = true
	}
	subjects, err := j.client.Subjects(ctx, true)
	if err != nil {
		return err
	}
	subjects = slices.DeleteFunc(subjects, func(subject string) bool { return !scopes[subject] })
	target, err := readRegistry(ctx, j.client, subjects, slices.Collect(maps.Keys(scopes)))
	if err != nil {
		return err
	}
	existing := target.index()
	for _, v := range content.ordered() {
		old := existing[v.key()]
		if old != nil && old.ID != v.ID {
			return fmt.Errorf("%s has the ID %d in the export, but %d in the registry; nothing was imported: use an "+
				"empty registry, or delete that version permanently", v.key(), v.ID, old.ID)
		}
		// If the text differs, the registry decides whether it is the same schema.
		send := old == nil || old.Text != v.Text || !slices.Equal(old.References, v.References) ||
			old.Deleted && !v.Deleted
		if send {
			j.register = append(j.register, v)
		}
		if v.Deleted && (send || !old.Deleted) {
			j.delete = append(j.delete, v)
		}
	}
	j.planSettings(content.Settings, target.Settings)
	return nil
}

func (j *importJob) planSettings(wanted, current []settings) {
	configs := map[string]map[string]any{}
	for _, s := range current {
		if configs[s.Subject] = s.Config; s.Mode != "" {
			j.modes[s.Subject], j.finalModes[s.Subject] = s.Mode, s.Mode
		}
	}
	if j.modes[""] == modeImport { // an earlier import was killed
		j.finalModes[""] = modeReadWrite
	}
	for _, s := range wanted {
		if len(s.Config) > 0 && !reflect.DeepEqual(s.Config, configs[s.Subject]) {
			j.configs = append(j.configs, s)
		}
	}
}

func (j *importJob) apply(ctx context.Context) error {
	if len(j.register)+len(j.delete)+len(j.configs) == 0 {
		return nil
	}
	for _, scope := range slices.Sorted(maps.Keys(j.modes)) {
		err := setMode(ctx, j.client, scope, modeImport, true)
		if schemas.Status(err)/100 != 4 { // after a lost response, the mode may have changed
			j.modes[scope] = modeImport
		}
		if err != nil {
			return fmt.Errorf("cannot switch %s to IMPORT mode: %w", cmp.Or(scope, "the registry"), err)
		}
	}
	for i, v := range j.register {
		registered, err := j.registerVersion(ctx, v)
		if err == nil && registered.ID != v.ID {
			err = fmt.Errorf("the registry assigned the ID %d instead of %d", registered.ID, v.ID)
		}
		if err != nil {
			return fmt.Errorf("cannot import %s, after %d of %d versions: %w", v.key(), i, len(j.register), err)
		}
		if (i+1)%1000 == 0 {
			j.log("odradek: imported %d of %d versions", i+1, len(j.register))
		}
	}
	for _, v := range slices.Backward(j.delete) { // a version cannot be deleted while a live one references it
		if _, err := schemas.DeleteVersions(ctx, j.client, v.Subject, v.Version, false); err != nil {
			return fmt.Errorf("cannot soft-delete %s: %w", v.key(), err)
		}
	}
	for _, s := range j.configs {
		if err := j.setConfig(ctx, s); err != nil {
			return fmt.Errorf("cannot configure %s: %w", cmp.Or(s.Subject, "the registry"), err)
		}
	}
	return nil
}

func (j *importJob) registerVersion(ctx context.Context, v *archivedVersion) (registered schema.Schema, err error) {
	if !j.reuseIDs {
		return j.client.Register(ctx, v.Subject, v.Schema, false)
	}
	path := schemas.Path("/subjects", v.Subject) + "/versions?force=true"
	err = j.client.Do(ctx, http.MethodPost, path, v.Schema, &registered)
	return registered, err
}

// setConfig falls back to the basic fields if the registry rejects others, such as those of data contracts.
func (j *importJob) setConfig(ctx context.Context, s settings) error {
	if level, ok := s.Config["compatibilityLevel"]; ok {
		s.Config["compatibility"] = level
		delete(s.Config, "compatibilityLevel")
	}
	path := schemas.Path("/config", s.Subject)
	if err := j.client.Do(ctx, http.MethodPut, path, s.Config, nil); errorCode(err) != codeNotPermitted {
		return err
	}
	for _, field := range slices.Sorted(maps.Keys(s.Config)) {
		if !slices.Contains([]string{"compatibility", "compatibilityPolicy", "normalize", "alias"}, field) {
			j.log("odradek: warning: skipping the unsupported setting %s of %s", field,
				cmp.Or(s.Subject, "the registry"))
			delete(s.Config, field)
		}
	}
	if len(s.Config) == 0 {
		return nil
	}
	return j.client.Do(ctx, http.MethodPut, path, s.Config, nil)
}

// finish leaves IMPORT mode, also after a failure or an interrupt.
func (j *importJob) finish(ctx context.Context) error {
	for _, scope := range slices.Sorted(maps.Keys(j.finalModes)) {
		if mode := j.finalModes[scope]; mode != j.modes[scope] {
			if err := setMode(ctx, j.client, scope, mode, true); err != nil {
				return fmt.Errorf("cannot set the mode of %s to %s; repeat the import: %w",
					cmp.Or(scope, "the registry"), mode, err)
			}
		}
	}
	return nil
}
