package tiercmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/admin/restore"
	"odradek/internal/base/input/cmdclass"
)

var pointHeadings = []string{"POINT", "TIME", "PARTIAL"}

func pointLine(p clientlib.RestorePoint) []string {
	return []string{fmt.Sprint(p.Number), p.Time.Format(time.RFC3339Nano), fmt.Sprint(p.Partial)}
}

// Create returns odradek backup create.
func Create() Command {
	cmd := &cobra.Command{
		Use: "create", Short: "Create a restore point now",
		Long: "Start a restore point, wait until it is stored, and print its number and time. The point contains " +
			"everything that was committed before you ran the command. The brokers need backup.enable=true.\n\n" +
			"The brokers first check that all objects of the point exist, and repair what they can. The command " +
			"exits with code 10 if the point lacks records anyway. It fails if an error stops the brokers for " +
			"--timeout.",
		Example: "  odradek backup create\n  odradek backup create -o json", Args: cobra.NoArgs,

		Annotations: cmdclass.Routine.Annotations(),
	}
	action := func(ctx context.Context, s *Session, _ []string) error {
		point, err := s.Client.Admin().CreateRestorePoint(ctx, s.progress())
		if err != nil {
			return err
		}
		if point.Partial {
			s.Log("odradek: the point is partial, because a partition is offline: see odradek cluster health")
		}
		if point.Damaged {
			err = damagedPoint(point)
		}
		return s.Show(point, pointHeadings, [][]string{pointLine(point)}, err)
	}
	return Command{Command: cmd, Arguments: "no arguments", Action: action}
}

// List returns odradek backup list.
func List() Command {
	cmd := &cobra.Command{
		Use: "list --from URL", Short: "List the restore points of a backup",
		Long: "List the restore points in an object store, oldest first. A point is partial if a partition was " +
			"offline at the time.\n\nThe command reads the store directly, and needs no running cluster.",
		Example: "  odradek backup list --from 's3://logs/prod?region=eu-central-1'\n" +
			"  odradek backup list --from file:///mnt/backup --key-file tier.keys -o json",
		Args: cobra.NoArgs,

		Annotations: cmdclass.Routine.Annotations(),
	}
	var from restore.Source
	sourceFlags(cmd, &from)
	action := func(ctx context.Context, s *Session, _ []string) error {
		if err := checkSource(cmd); err != nil {
			return err
		}
		list, err := restore.List(ctx, from)
		if err != nil {
			return withExitCode(err)
		}
		var lines [][]string
		for _, p := range list {
			lines = append(lines, pointLine(p))
		}
		s.logPointRanges(list,
			"belong to a history that the cluster has left after a restore of its metadata, or that a "+
				"clone has written", func(p clientlib.RestorePoint) bool { return p.Abandoned })
		s.logPointRanges(list, "are damaged: they lack records that were lost in the store or corrupt on a broker",
			func(p clientlib.RestorePoint) bool { return p.Damaged })
		s.logPointRanges(list, "are corrupt, or need an encryption key that --key-file does not have",
			func(p clientlib.RestorePoint) bool { return p.Time.UnixMilli() == 0 })
		if len(list) == 0 {
			s.Log("no restore points: the cluster needs backup.enable=true")
		}
		return s.Show(list, pointHeadings, lines, nil)
	}
	return Command{Command: cmd, Arguments: "no arguments", Offline: true, Action: action}
}

// logPointRanges prints one line for each range of consecutive restore points that meet a condition.
func (s *Session) logPointRanges(list []clientlib.RestorePoint, text string, holds func(clientlib.RestorePoint) bool) {
	for i, first := 0, 0; i < len(list); i++ {
		if !holds(list[i]) {
			first = i + 1
		} else if i+1 == len(list) || !holds(list[i+1]) {
			s.Log("points %d to %d %s", list[first].Number, list[i].Number, text)
		}
	}
}

func sourceFlags(cmd *cobra.Command, from *restore.Source) {
	cmd.Flags().StringVar(&from.URL, "from", "", "tier.url of the cluster that was backed up (required)")
	cmd.Flags().StringVar(&from.KeyFile, "key-file", "",
		"file with the backup's encryption keys, in the format of tier.encryption.key.file")
	cmd.Flags().StringVar(&from.StoreID, "source", "", "store ID of the backup, if several clusters share the URL")
}

func checkSource(cmd *cobra.Command) error {
	if !cmd.Flags().Changed("from") {
		return usagef("--from is required: specify the tier.url of the cluster that was backed up")
	}
	return rejectEmpty(cmd, "from", "key-file", "source")
}

func withExitCode(err error) error {
	switch {
	case errors.Is(err, restore.ErrOptions):
		return exitError{err, exitUsage}
	case errors.Is(err, restore.ErrNotFound):
		return exitError{err, exitNotFound}
	}
	return err
}
