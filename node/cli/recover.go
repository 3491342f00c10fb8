package cli

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"odradek/disk/segment"
	"odradek/disk/vfs"
	"odradek/disk/vfs/osfs"
	"odradek/node/system"
)

// Recover returns the command `odradek recover`.
func Recover() *cobra.Command {
	return &cobra.Command{
		Use: "recover DIR...", Short: "Replay the journal after a power loss, before you roll back to Apache Kafka",
		Long: `Writes records that exist only in the write-ahead journal into the partition logs. After a power
loss, run this command before you start Apache Kafka on the log directories, because Kafka deletes
the journal without reading it.

You do not need this command to restart Odradek, which replays the journal at startup, or if only
the process was killed.`,
		Example: "  odradek recover /var/lib/odradek/data",
		RunE: func(cmd *cobra.Command, dirs []string) error {
			if len(dirs) == 0 {
				return UsageError{errors.New("recover needs at least one log directory; see odradek recover --help")}
			}
			if err := system.KeepsLogs(); err != nil {
				return err
			}
			return recoverDirs(cmd.OutOrStdout(), dirs)
		},
	}
}

// recoverDirs locks all directories first, because a partition may have been moved from one to another.
func recoverDirs(out io.Writer, paths []string) error {
	var dirs []*segment.Dir
	for _, path := range paths {
		dir := segment.OpenDir(osfs.New(path), 0)
		if _, err := dir.ReadProperties(); errors.Is(err, vfs.ErrNotExist) {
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
	for i, path := range paths {
		bytes, err := dirs[i].Replay(dirs)
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		fmt.Fprintf(out, "%s\t%d bytes were in the journal\n", path, bytes)
	}
	return nil
}
