package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"odradek/clientlib/moves"
)

// undoFile holds the plan that reverts all moves of a command.
type undoFile struct {
	path string      // if empty, a name is generated
	plan *moves.File // nil until the file is created
}

// saveUndo writes the plan that reverts a change, or merges it into the plan for the command's earlier changes. It
// never overwrites an unrelated file.
func (s *session) saveUndo(survey *moves.Survey, c *moves.Change, u *undoFile) error {
	if len(c.Moves)+len(c.Dirs) == 0 {
		return nil
	}
	if u.plan != nil {
		if err := u.add(c.Undo(survey)); err != nil {
			return fmt.Errorf("stopped before further reassignments because the undo file could not be updated: %w; "+
				"to continue, run the same command with a different --undo-file", err)
		}
		return nil
	}
	if err := u.create(c.Undo(survey)); err != nil {
		return fmt.Errorf("no reassignment was started because the undo file could not be written: %w; specify a new "+
			"file with --undo-file", err)
	}
	path := u.path
	if strings.ContainsAny(path, " \t'\"$&;()*?<>|\\`#~{}[]!") {
		path = "'" + strings.ReplaceAll(path, "'", `'\''`) + "'"
	}
	s.say("to roll back, run: odradek cluster balance --apply %s", path)
	return nil
}

func (u *undoFile) create(plan *moves.File) error {
	stem := "before-" + time.Now().UTC().Format("20060102-150405")
	chosen := u.path != ""
	if !chosen {
		u.path = stem + ".json"
	}
	err := writeNewPlan(u.path, plan)
	for n := 2; !chosen && errors.Is(err, fs.ErrExist); n++ {
		u.path = fmt.Sprintf("%s-%d.json", stem, n)
		err = writeNewPlan(u.path, plan)
	}
	u.plan = plan
	return err
}

// add appends the partitions that are not in the plan yet, and replaces the file atomically.
func (u *undoFile) add(later *moves.File) error {
	type partition struct {
		topic  string
		number int32
	}
	present := map[partition]bool{}
	for _, e := range u.plan.Partitions {
		present[partition{e.Topic, *e.Partition}] = true
	}
	u.plan.Partitions = append(u.plan.Partitions, slices.DeleteFunc(later.Partitions, func(e moves.Entry) bool {
		return present[partition{e.Topic, *e.Partition}]
	})...)
	temp := fmt.Sprintf("%s.%d.tmp", u.path, os.Getpid())
	if err := writeNewPlan(temp, u.plan); err != nil {
		return err
	}
	return os.Rename(temp, u.path)
}

func writeNewPlan(path string, plan *moves.File) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	return errors.Join(writeJSON(file, plan), file.Sync(), file.Close())
}
