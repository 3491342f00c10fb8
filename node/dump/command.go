// Package dump is `odradek dump`: it reads the files of a log directory, Odradek's or Apache Kafka's, and says what is in them or what is wrong with
// them. It writes nothing, takes no lock, and may run beside a node; see live.go.
//
// Every kind of file has a reader that prints rows and reports problems, each with its place. Without --verify only what keeps a file from being
// read any further is a problem; with it, rows give way to one line per file, and everything that one file says is held against the others.
package dump

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/disk/segment"
	"odradek/disk/segment/formats"
	"odradek/internal/base/input/cmdclass"
	"odradek/net/codec"
	"odradek/node/cli"
)

// Command returns the command `odradek dump`.
func Command() *cobra.Command {
	f := flags{sleep: time.Sleep}
	cmd := &cobra.Command{
		Use:   "dump FILE...",
		Short: "Print or verify the files of a log directory",
		Long: `Prints the contents of files in an Odradek or Apache Kafka log directory: .log, .checkpoint, .index,
.timeindex, .txnindex, .snapshot, partition.metadata, meta.properties, quorum-state and the text
checkpoint files. If you name a directory, the command reads all such files below it. It does not
write or lock anything. It reads a .truncated, .rescued or .superseded file, which has batches that
a replica has removed from its log, only if you name that file. It does not print the write-ahead
journal, and warns if the segments may lack acknowledged records. After a crash, run
"odradek recover" first. If a node is running, the command waits up to 3 seconds for it to write
the records in its memory.

On a terminal, the output is a table. In a pipe, it is tab-separated: file, kind and fields. With -o
json, each line is one JSON object.

With --verify, the command checks CRCs, offsets, leader epochs, record counts and indexes, and
prints one line per file. If it finds a problem, it describes the problem and exits with code 1.
If a node is running in the log directory and has recently changed the file, the command reads the
file again for up to 5 seconds, so that it does not report a write in progress as a problem. In
the log directories of a stopped node, it also reports the records that a start would find missing
from the journal or the logs.`,
		Example: `  odradek dump odradek-data/greetings-0/00000000000000000000.log --records
  odradek dump odradek-data/__cluster_metadata-0 --records -o json
  odradek dump --verify odradek-data`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if args = append(args, f.files...); len(args) == 0 {
				return cli.UsageError{Err: errors.New("dump needs a file or a directory: odradek dump FILE")}
			}
			if f.output != "" && f.output != "json" {
				return cli.UsageError{Err: fmt.Errorf("invalid output format -o %s; use -o json, or omit -o for text",
					f.output)}
			}
			return run(&f, args, cmd.OutOrStdout(), cmd.ErrOrStderr())
		},

		Annotations: cmdclass.Routine.Annotations(),
	}
	cmd.Flags().BoolVar(&f.records, "records", false, "print the individual records in addition to the batches")
	cmd.Flags().BoolVar(&f.verify, "verify", false, "check the files instead of printing them")
	cmd.Flags().BoolVar(&f.metadata, "metadata", false,
		"decode .log files as metadata logs in any directory (default: only in __cluster_metadata-0)")
	cmd.Flags().StringVarP(&f.output, "output", "o", "",
		"output format: json, with one object per line (default: text)")
	cmd.Flags().StringSliceVar(&f.files, "files", nil, "comma-separated files to read, as in kafka-dump-log.sh")
	_ = cmd.Flags().MarkHidden("files")
	cmd.Flags().SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		if ours, ok := kafkaFlags[name]; ok {
			return pflag.NormalizedName(ours)
		}
		return pflag.NormalizedName(name)
	})
	return cmd
}

// kafkaFlags are the names that flags have in Apache Kafka's DumpLogSegments.
var kafkaFlags = map[string]string{"print-data-log": "records", "deep-iteration": "records", "cluster-metadata-decoder": "metadata", "index-sanity-check": "verify", "verify-index-only": "verify"}

type flags struct {
	records, verify, metadata bool
	output                    string
	files                     []string
	sleep                     func(time.Duration) // waits between two attempts
}

// job is one run over all files.
type job struct {
	*flags
	printer
	said     io.Writer // messages
	codec    codec.Codec
	folders  map[string]*tail // logs read so far, for what goes on from segment to segment
	path     string           // of the file being read
	problems int
	before   int // problems before this file
	bad      int // files with problems
	attempt  attempt
}

// readers by kind of file; sorts out what a name stands for.
var readers = map[string]func(*job) error{
	"log": (*job).log, "index": (*job).offsetIndex, "timeindex": (*job).timeIndex, "txnindex": (*job).txnIndex, "snapshot": (*job).producers,
	"partition.metadata": (*job).partitionMetadata, "meta.properties": (*job).properties, "quorum-state": (*job).quorumState, "checkpoint": (*job).textCheckpoint,
	formats.StreamsFile: (*job).streams,
}

// kindOf returns the key of readers for a file's name, "" if it is none of ours.
func kindOf(name string) string {
	switch {
	case name == "partition.metadata" || name == "meta.properties" || name == "quorum-state" ||
		name == formats.StreamsFile:
		return name
	case segment.IsMarker(name):
		return ""
	case strings.HasSuffix(name, "-checkpoint"):
		return "checkpoint"
	}
	switch ext := strings.TrimPrefix(filepath.Ext(name), "."); ext {
	case "log", "index", "timeindex", "txnindex", "snapshot":
		return ext
	case "checkpoint", "truncated", "rescued", "superseded": // a metadata snapshot; batches that a replica has removed
		return "log"
	}
	return ""
}

func run(f *flags, args []string, out, said io.Writer) error {
	j := &job{flags: f, said: said, folders: map[string]*tail{}}
	buffered := bufio.NewWriterSize(out, 64<<10)
	j.printer = printer{out: buffered, json: f.output == "json", table: isTerminal(out)}
	files, unread, err := expand(args)
	if err != nil {
		return err
	}
	if wait := warnOfJournals(said, files); wait > 0 {
		f.sleep(wait)
	}
	for _, u := range unread {
		j.path = u.path
		j.problem(-1, "%v", u.err)
		j.bad++
	}
	for _, j.path = range files {
		j.before = j.problems
		if read := func() { j.readFile(slices.Contains(args, j.path)) }; j.verify {
			j.verifyFile(read)
		} else {
			read()
		}
		if j.problems > j.before {
			j.bad++
		}
	}
	j.finish()
	if f.verify {
		j.verifyStart(args)
	}
	if err := buffered.Flush(); err != nil {
		return err
	}
	if j.problems > 0 {
		return fmt.Errorf("%s in %s", count(j.problems, "problem"), count(j.bad, "file"))
	}
	return nil
}

// readFile prints or verifies the current file. named is set if the file is an argument of the command.
func (j *job) readFile(named bool) {
	err := readers[kindOf(filepath.Base(j.path))](j)
	if errors.Is(err, errStop) {
		err = nil // it was reported
	}
	if _, statErr := os.Lstat(j.path); errors.Is(err, fs.ErrNotExist) && errors.Is(statErr, fs.ErrNotExist) &&
		!named {
		err = nil // a running node has deleted the file since its directory was listed
	}
	if err != nil {
		j.problem(-1, "%v", err)
	}
}

func count(n int, what string) string {
	if n != 1 {
		what += "s"
	}
	return fmt.Sprintf("%d %s", n, what)
}

// unread is a folder that cannot be looked into.
type unread struct {
	path string
	err  error
}

// expand lists the files that the arguments name, the segments of a folder in order. What goes while it looks is left out: a node may be at work.
func expand(args []string) (files []string, closed []unread, err error) {
	for _, arg := range args {
		st, err := os.Stat(arg)
		if err != nil {
			return nil, nil, err
		}
		if !st.IsDir() {
			if kindOf(filepath.Base(arg)) == "" {
				return nil, nil, cli.UsageError{Err: fmt.Errorf("%s: unrecognized file type; expected .log, .index, "+
					".timeindex, .txnindex, .snapshot, .checkpoint, .truncated, .rescued, partition.metadata, "+
					"meta.properties, quorum-state, odradek-streams or a text checkpoint file", arg)}
			}
			files = append(files, arg)
			continue
		}
		var below []string
		err = filepath.WalkDir(arg, func(path string, d fs.DirEntry, err error) error {
			switch {
			case errors.Is(err, fs.ErrNotExist):
			case err != nil:
				closed = append(closed, unread{path, err})
			case d.IsDir() && strings.HasSuffix(d.Name(), "-delete"): // its removal has begun: any part of it may be gone
				return fs.SkipDir
			case d.IsDir() && path != arg && strings.HasSuffix(d.Name(), "-future"): // a copy that is not whole yet
				return fs.SkipDir
			case d.IsDir() && path != arg && isDiscardedMetadata(d.Name()):
				return fs.SkipDir
			case formats.IsRemoved(d.Name()): // not a part of the log
			case !d.IsDir() && kindOf(d.Name()) != "":
				below = append(below, path)
			}
			return nil
		})
		if err != nil {
			return nil, nil, err
		}
		slices.Sort(below) // 20 digits: by base offset
		files = append(files, below...)
	}
	return files, closed, nil
}

// isDiscardedMetadata reports whether a directory holds a metadata log that the node has replaced.
func isDiscardedMetadata(name string) bool {
	return strings.HasPrefix(name, "__cluster_metadata-") && strings.HasSuffix(name, formats.StraySuffix)
}

// errStop ends the reading of a file after a problem that was reported.
var errStop = errors.New("stop")

// problem reports what is wrong with the file being read, at a byte position; -1 for none.
func (j *job) problem(position int64, format string, args ...any) {
	if !j.attempt.isNew(j.path, position) {
		j.report(position, fmt.Sprintf(format, args...))
	}
}

func (j *job) report(position int64, text string) {
	j.problems++
	j.attempt.noteProblem(j.path, position)
	j.emit(func() { j.printProblem(position, text) })
}

func (j *job) printProblem(position int64, text string) {
	if j.json {
		fields := []field{{"problem", text}}
		if position >= 0 {
			fields = []field{{"position", position}, {"problem", text}}
		}
		j.row(j.path, "problem", fields...)
		return
	}
	place := j.path
	if position >= 0 {
		place = fmt.Sprintf("%s: position %d", j.path, position)
	}
	fmt.Fprintf(j.said, "%s: %s\n", place, strings.TrimPrefix(text, j.path+": "))
}

// stop reports a problem that ends the reading.
func (j *job) stop(position int64, format string, args ...any) error {
	j.report(position, fmt.Sprintf(format, args...))
	return errStop
}

// check reports a problem that only --verify looks for.
func (j *job) check(ok bool, position int64, format string, args ...any) {
	if !ok && j.verify {
		j.problem(position, format, args...)
	}
}

// show prints a row, unless files are verified.
func (j *job) show(kind string, fields ...field) {
	if !j.verify {
		j.row(j.path, kind, fields...)
	}
}

// sum prints the line of a verified file that could be read to its end.
func (j *job) sum(what string, fields ...field) {
	if !j.verify {
		return
	}
	kind := "ok"
	if j.problems > j.before {
		kind = "damaged"
	}
	j.emit(func() { j.row(j.path, kind, append([]field{{"what", what}}, fields...)...) })
}
