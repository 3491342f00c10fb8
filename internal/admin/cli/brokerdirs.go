package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/base/input/cmdclass"
)

type dirJSON struct {
	Broker   int32        `json:"broker"`
	Path     string       `json:"path"`
	State    string       `json:"state"` // online, cordoned, offline
	Bytes    int64        `json:"bytes"` // the total size of its replicas
	Free     int64        `json:"freeBytes"`
	Total    int64        `json:"totalBytes"`
	Replicas []storedJSON `json:"replicas"`
	Reserve  int64        `json:"reserveBytes"` // the total preallocated for its replicas
}

type storedJSON struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Bytes     int64  `json:"bytes"`
	Future    bool   `json:"future"`       // the replica is being copied to this directory
	Reserve   int64  `json:"reserveBytes"` // the maximum space that may be preallocated beyond its size
}

func dirsOf(d *clientlib.LogDir) dirJSON {
	view := dirJSON{d.Broker, d.Path, "online", 0, d.FreeBytes, d.TotalBytes, []storedJSON{}, 0}
	if d.Err != nil {
		view.State = "offline"
	} else if d.Cordoned {
		view.State = "cordoned"
	}
	for _, r := range d.Replicas {
		view.Bytes += r.Bytes
		view.Reserve += r.Reserve
		view.Replicas = append(view.Replicas, storedJSON{r.Topic, r.Partition, r.Bytes, r.Future, r.Reserve})
	}
	slices.SortStableFunc(view.Replicas, func(a, b storedJSON) int { return int(min(max(b.Bytes-a.Bytes, -1), 1)) })
	return view
}

func brokerDirs() *cobra.Command {
	var replicas bool
	cmd := onCluster(&cobra.Command{
		Use: "dirs [ID...]", Short: "List the log directories of brokers and their disk usage",
		Long: "List each log directory with its state, replica count, size and free disk space. With --replicas, " +
			"list each replica instead, largest first within each directory.\n\n" +
			"Sizes count only records. The reserveBytes field of -o json shows how much more disk space a replica " +
			"may have preallocated.",
		Example: `  odradek broker dirs
  odradek broker dirs 3 --replicas`,

		Annotations: cmdclass.Routine.Annotations(),
	}, func(ctx context.Context, s *session, given []string) error {
		survey, brokers, err := s.surveyBrokers(ctx, given, "")
		if err != nil {
			return err
		}
		view := []dirJSON{}
		for i := range survey.Brokers {
			b := &survey.Brokers[i]
			if len(brokers) > 0 && !slices.Contains(brokers, b.ID) {
				continue
			}
			if b.Away() {
				err = errors.Join(err,
					coded{fmt.Errorf("cannot list the log directories of broker %d: the broker is offline", b.ID),
						exitUnreachable})
			}
			for j := range b.Dirs {
				view = append(view, dirsOf(&b.Dirs[j]))
				if b.Dirs[j].Err != nil {
					s.say("odradek: %s on broker %d is offline, so its replicas and size are unknown", b.Dirs[j].Path,
						b.ID)
				}
			}
		}
		headings, lines := s.dirLines(view, replicas)
		return s.show(view, headings, lines, err)
	})
	cmd.Flags().BoolVar(&replicas, "replicas", false, "print one row per replica instead of one row per log directory")
	return cmd
}

func (s *session) dirLines(dirs []dirJSON, replicas bool) (headings []string, lines [][]string) {
	for _, d := range dirs {
		if !replicas {
			lines = append(lines, []string{fmt.Sprint(d.Broker), d.Path, d.State, fmt.Sprint(len(d.Replicas)),
				s.bytes(d.Bytes), s.bytes(d.Free), s.bytes(d.Total)})
			continue
		}
		for _, r := range d.Replicas {
			state := map[bool]string{true: "arriving", false: "here"}[r.Future]
			lines = append(lines, []string{fmt.Sprint(d.Broker), d.Path, partitionName(r.Topic, r.Partition),
				s.bytes(r.Bytes), state})
		}
	}
	if replicas {
		return []string{"BROKER", "DIRECTORY", "PARTITION", "SIZE", "STATE"}, lines
	}
	return []string{"BROKER", "DIRECTORY", "STATE", "REPLICAS", "SIZE", "FREE", "TOTAL"}, lines
}

func brokerMove() *cobra.Command {
	var f moveFlags
	var to string
	cmd := withMoveFlags(&cobra.Command{
		Use: "move ID TOPIC-PARTITION... --to DIR", Short: "Move replicas to another log directory of the same broker",
		Long: "Move replicas of one broker to another of its log directories. The partitions stay available " +
			"during the move.",
		Example: `  odradek broker dirs 3 --replicas
  odradek broker move 3 orders-7 logs-0 --to /disk2/odradek --throttle 100MB`,
		Args: args(cobra.MinimumNArgs(2), "a broker ID and one or more partitions such as orders-7"),

		Annotations: cmdclass.Destructive.Annotations(),
	}, &f, func(ctx context.Context, s *session, given []string) error {
		partitions, err := parsePartitionNames(given[1:])
		if err != nil {
			return err
		}
		if to == "" {
			return usagef("missing --to DIR: run odradek broker dirs %s to list the log directories", given[0])
		}
		survey, brokers, err := s.surveyBrokers(ctx, given[:1], to)
		if err != nil {
			return err
		}
		b, path, err := resolveDir(survey, brokers[0], to)
		if err != nil {
			return err
		}
		c, err := survey.Relocate(b, path, partitions...)
		if err == nil {
			err = s.executePlan(ctx, &f, survey, c)
		}
		if err == nil && c.Empty() {
			s.say("nothing to move: the replicas are already in %s", path)
		} else if err == nil && !f.dry && !f.noWait {
			s.printResult("moved", brokers, path)
		}
		return err
	})
	cmd.Flags().StringVar(&to, "to", "", "destination log directory, as written in log.dirs")
	return cmd
}
