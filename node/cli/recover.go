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
		Use: "recover DIR...", Short: "Finish what a loss of power interrupted, for Apache Kafka to go on",
		Long: `Writes into the logs of log directories what a loss of power has left in their journal alone. serve does so by itself: this is for who wants to start Apache Kafka on them instead,
which removes the journal and does not read it. A node that was only killed needs nothing of the kind.`,
		Example: "  odradek recover /var/lib/odradek/data",
		RunE: func(cmd *cobra.Command, dirs []string) error {
			if len(dirs) == 0 {
				return UsageError{errors.New("recover: which log directories? odradek recover --help has an example")}
			}
			if err := system.KeepsLogs(); err != nil {
				return err
			}
			return recoverDirs(cmd.OutOrStdout(), dirs)
		},
	}
}

// recoverDirs locks all of them first: a folder may have been moved from one to another.
func recoverDirs(out io.Writer, paths []string) error {
	var dirs []*segment.Dir
	for _, path := range paths {
		dir := segment.OpenDir(osfs.New(path), 0)
		if _, err := dir.ReadProperties(); errors.Is(err, vfs.ErrNotExist) {
			return fmt.Errorf("%s: this is no log directory: it has no meta.properties", path)
		} else if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		lock, err := dir.Lock()
		if errors.Is(err, vfs.ErrLocked) {
			return fmt.Errorf("%s: a broker runs on it: stop that first", path)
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
