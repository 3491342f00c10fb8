package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/core/record"
	"odradek/disk/segment"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
	"odradek/disk/vfs/filecache"
	"odradek/disk/vfs/osfs"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/system"
	"odradek/internal/base/trouble"
	"odradek/node/internal/preview"
)

// Recover returns the command `odradek recover`.
func Recover() *cobra.Command {
	var dryRun bool
	cmd := &cobra.Command{
		Use: "recover DIR...", Short: "Replay the journal after a crash, before you roll back or read segment files",
		Long: `Writes the acknowledged records that exist only in the write-ahead journal into the partition logs,
and removes the journal. Run this command if a node did not shut down gracefully, and you want to
start Apache Kafka on its log directories, or read its segment files.
Pass all log directories of the node, and run the command as the user who owns them.

Until then, Kafka does not start. With log.write.behind.enable=false it starts without this command,
but you must still run the command after a power loss or a disk error, because Kafka deletes the
journal without reading it.

You do not need this command to restart Odradek, which replays the journal at startup. It is
safe to run on a directory that has no journal. It exits with code 1 if the logs may still lack
acknowledged records afterwards, for example because a segment file is missing or too short. It keeps
the journal if that may have such records.`,
		Example: "  odradek recover /var/lib/odradek/data",
		RunE: func(cmd *cobra.Command, dirs []string) error {
			if len(dirs) == 0 {
				return UsageError{errors.New("recover needs at least one log directory; see odradek recover --help")}
			}
			if err := system.KeepsLogs(); err != nil {
				return err
			}
			if dryRun {
				return withLockedDirs(cmd, dirs, previewRecovery)
			}
			return withLockedDirs(cmd, dirs, recoverDirs)
		},

		Annotations: cmdclass.Destructive.Annotations(),
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "print each action and its reason, and change nothing")
	return cmd
}

// withLockedDirs locks all directories first, because a partition may have been moved from one to another.
func withLockedDirs(cmd *cobra.Command, paths []string, do func(io.Writer, []string, []*segment.Dir) error) error {
	var dirs []*segment.Dir
	limits, _ := fileLimits(len(paths))
	options := segment.Options{KeepsUnappliedJournal: true, MaxUnsyncedFiles: maxUnsyncedFiles(len(paths))}
	for _, path := range paths {
		dir := segment.OpenDirWith(filecache.New(osfs.New(path), limits), 0, options)
		dir.OnWarning(func(w segment.Warning) {
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: %s: %s: %s\n", filepath.Join(path, w.Path), w.Message, w.Hint)
		})
		if _, err := dir.Identity(record.NoNode, ""); errors.Is(err, vfs.ErrNotExist) {
			return fmt.Errorf("%s is not a log directory: it has no meta.properties", path)
		} else if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		lock, err := dir.Lock()
		if errors.Is(err, vfs.ErrLocked) {
			return fmt.Errorf("%s is in use by a running broker; stop the broker first", path)
		} else if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		defer lock.Close()
		dirs = append(dirs, dir)
	}
	return do(cmd.OutOrStdout(), paths, dirs)
}

func recoverDirs(out io.Writer, paths []string, dirs []*segment.Dir) error {
	for i, path := range paths {
		bytes, err := dirs[i].Replay(dirs)
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		fmt.Fprintf(out, "%s\t%d bytes were in the journal\n", path, bytes)
	}
	for i, path := range paths {
		if err := cmp.Or(dirs[i].CheckReplayed(), keptJournalError(dirs[i].KeptJournals())); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	return checkForLosses(paths)
}

// checkForLosses returns an error if a start would report lost records. It skips the directories that only Apache Kafka
// has used, which it would have to read in full.
func checkForLosses(paths []string) error {
	losses, err := preview.Losses(slices.DeleteFunc(slices.Clone(paths), func(path string) bool {
		_, err := os.Stat(filepath.Join(path, formats.StreamsFile))
		return err != nil
	}))
	if err != nil {
		return fmt.Errorf("a node would not start with these log directories: %w", err)
	}
	if len(losses) == 0 {
		return nil
	}
	var lines strings.Builder
	for _, loss := range losses {
		fmt.Fprintf(&lines, "\n%s: %s", loss.Path, loss.Text)
	}
	return fmt.Errorf("the logs lack acknowledged records; start this release, which copies them from another replica "+
		"if there is one, or see %s:%s", trouble.RecoveryPage, &lines)
}

func previewRecovery(out io.Writer, paths []string, dirs []*segment.Dir) (failure error) {
	for i, replay := range segment.PreviewReplay(dirs) {
		if len(replay.Actions) == 0 {
			replay.Actions = []string{"nothing to replay"}
		}
		for _, action := range replay.Actions {
			fmt.Fprintf(out, "%s\t%s\n", paths[i], action)
		}
		if err := cmp.Or(replay.Err, keptJournalError(replay.Kept)); err != nil {
			failure = errors.Join(failure, fmt.Errorf("%s: %w", paths[i], err))
		}
	}
	if failure != nil {
		return failure
	}
	return checkForLosses(paths)
}

func keptJournalError(kept []segment.KeptJournal) error {
	if len(kept) == 0 {
		return nil
	}
	return fmt.Errorf("the logs may lack acknowledged records, because %s; see %s#kept-journal, or accept the loss "+
		"by removing %s", kept[0].Why, trouble.RecoveryPage, strings.Join(kept[0].Files, " and "))
}
