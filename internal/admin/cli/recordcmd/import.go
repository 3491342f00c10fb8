package recordcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/textfile"
)

const (
	defaultMaxRecord = 16 << 20
	// jsonExpansion is the length of the longest escape of one byte, such as \u0001.
	jsonExpansion = 6
	// flushGrace is how long an interrupted import waits for the records in flight.
	flushGrace = 5 * time.Second
)

const importHelp = "Produce the records of a JSON Lines file, or of standard input, to an existing topic. Each " +
	"record keeps its partition, timestamp, key, value and headers, and gets a new offset. The input is the " +
	"output of odradek topic export or odradek consume -o json, or has the same fields:\n\n" +
	"  value or valueBase64   required; null is a tombstone\n" +
	"  key or keyBase64       default: null\n" +
	"  headers                a list of objects with the same four fields\n" +
	"  partition              default: selected by the key\n" +
	"  timestamp              Unix milliseconds; default: now\n" +
	"  topic, offset          not imported\n\n" +
	"The command validates a whole file before it sends a record. It stops at the first invalid line of a pipe, " +
	"and at the first record that a broker rejects. It then prints how to continue.\n\n" +
	"--from and --until are compared with the offset or the timestamp of each record."

type importer struct {
	selection
	rate                               float64
	skipLines                          int64
	repartition, newTimestamps, dryRun bool

	s      *subcommand.Session
	name   string // of the input
	target *target
}

type importedJSON struct {
	Topic   string `json:"topic"`
	Records int64  `json:"records"`
	DryRun  bool   `json:"dryRun"`
}

// Import returns odradek topic import.
func Import() subcommand.Command {
	cmd := &cobra.Command{
		Use: "import TOPIC [FILE]", Short: "Produce records from JSON Lines", Long: importHelp,
		Example: `  odradek topic import orders orders.jsonl
  odradek topic import orders-test orders.jsonl --rate 100 --new-timestamps --repartition
  odradek topic export orders --from -1h | odradek topic import orders --profile staging`,
		Args: cobra.RangeArgs(1, 2),

		Annotations: cmdclass.Destructive.Annotations(),
	}
	m, flags := &importer{}, cmd.Flags()
	m.addFlags(cmd)
	flags.Float64Var(&m.rate, "rate", 0, "maximum number of records per second (default: no limit)")
	flags.BoolVar(&m.repartition, "repartition", false, "select each partition by key instead of keeping it")
	flags.BoolVar(&m.newTimestamps, "new-timestamps", false, "give each record the current time")
	flags.Int64Var(&m.skipLines, "skip-lines", 0, "ignore this many lines at the start, to continue an import")
	flags.BoolVar(&m.dryRun, "dry-run", false, "validate the input and count the selected records without sending them")
	return subcommand.Command{Command: cmd, Arguments: "a topic name and at most one file", Action: m.run}
}

func (m *importer) checkFlags() error {
	err := m.parse(m.s)
	switch {
	case err != nil:
		return err
	case m.rate != 0 && !(m.rate >= 1e-6 && m.rate < math.Inf(1)):
		return subcommand.Usagef("invalid --rate %v: expected a positive number of records per second", m.rate)
	case m.skipLines < 0:
		return subcommand.Usagef("invalid --skip-lines %d: the number must not be negative", m.skipLines)
	case m.from.kind == beforeEnd || m.until.kind == beforeEnd || m.from.kind == atEnd || m.until.kind == atStart:
		return subcommand.Usagef("for an import, --from and --until take an offset or a time, such as -1h")
	}
	return nil
}

func (m *importer) run(ctx context.Context, s *subcommand.Session, args []string) (err error) {
	m.s = s
	if err := m.checkFlags(); err != nil {
		return err
	}
	s.Producer.MaxRequestSize = cmp.Or(s.Producer.MaxRequestSize, defaultMaxRecord)
	s.Producer.BufferMemory = max(s.Producer.BufferMemory, 2*int64(s.Producer.MaxRequestSize))
	source, size := s.Command.InOrStdin(), int64(0)
	m.name = textfile.ArgumentName("-")
	var file *os.File
	if len(args) > 1 && args[1] != "-" {
		if file, size, err = openInput(args[1]); err != nil {
			return subcommand.Usagef("cannot read the input: %w", err)
		}
		defer file.Close()
		source, m.name = file, args[1]
	}
	if m.target, err = describeTarget(ctx, s, args[0]); err != nil {
		return err
	}
	s.Producer.BatchSize = m.target.batchSize(s.Producer.BatchSize)
	var selected int64
	if size > 0 || m.dryRun {
		if selected, err = m.validate(ctx, section(source, file, size), size); err != nil {
			return err
		}
	}
	if m.dryRun {
		s.Log("dry run: would import %s to %s", countRecords(selected), args[0])
	} else if selected, err = m.send(ctx, section(source, file, size), selected); err != nil {
		return err
	}
	return s.Show(importedJSON{args[0], selected, m.dryRun}, nil, nil, nil)
}

// openInput opens a file. The size is 0 if the file cannot be read twice.
func openInput(path string) (file *os.File, size int64, err error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, 0, err
	case info.IsDir():
		return nil, 0, fmt.Errorf("%s is a directory", path)
	case info.Mode().IsRegular():
		size = info.Size()
	}
	file, err = os.Open(path)
	return file, size, err
}

// section returns a reader that starts at the beginning of a regular file, or else the source itself.
func section(source io.Reader, file *os.File, size int64) io.Reader {
	if size == 0 {
		return source
	}
	return io.NewSectionReader(file, 0, size)
}

// forEachRecord calls visit for each selected record. It returns the number of the last line that it has fully
// processed.
func (m *importer) forEachRecord(ctx context.Context, source io.Reader, visit func(*clientlib.Message, int64) error) (
	handled int64, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	in := newRecordReader(ctx, source, jsonExpansion*m.s.Producer.MaxRequestSize+4096, m.skipLines,
		func(notice string) { m.target.warnOnce(notice) })
	for selected := int64(0); !m.isFull(selected); {
		r, err := in.next()
		if err == io.EOF && in.line < m.skipLines {
			return m.skipLines, subcommand.Usagef("--skip-lines is %d, but %s has only %d lines", m.skipLines, m.name,
				in.line)
		} else if err == io.EOF {
			if in.line == 0 {
				m.target.warnOnce(m.name + " is empty")
			}
			break
		}
		var message *clientlib.Message
		if err == nil {
			message, err = m.message(r)
		}
		if ctx.Err() != nil {
			err = ctx.Err()
		} else if err != nil {
			err = subcommand.Usagef("%s, line %d: %w", m.name, in.line, err)
		} else if message != nil {
			selected++
			err = visit(message, in.line)
		}
		if err != nil {
			return max(in.line-1, m.skipLines), err
		}
	}
	return in.line, nil
}

// message converts a record for the target topic. It returns nil if the record is not selected.
func (m *importer) message(r *clientlib.Consumed) (*clientlib.Message, error) {
	if selected, err := m.isInRange(r); err != nil || !selected || !m.matches(r) {
		return nil, err
	}
	message := &clientlib.Message{Topic: m.target.name, Key: r.Key, Value: r.Value, Headers: r.Headers}
	if !m.newTimestamps {
		message.Timestamp = r.Timestamp
	}
	if !m.repartition && r.Partition != absent {
		message.Partition = &r.Partition
	}
	return message, m.target.check(message)
}

func (m *importer) isInRange(r *clientlib.Consumed) (bool, error) {
	place := map[positionKind]int64{atOffset: r.Offset, atTime: r.Timestamp.UnixMilli()}
	switch {
	case len(m.partitions) > 0 && r.Partition == absent:
		return false, errors.New(`-p needs the field "partition"`)
	case (m.from.kind == atOffset || m.until.kind == atOffset) && r.Offset == absent:
		return false, errors.New(`an offset in --from or --until needs the field "offset"`)
	case (m.from.kind == atTime || m.until.kind == atTime) && r.Timestamp.IsZero():
		return false, errors.New(`a time in --from or --until needs the field "timestamp"`)
	}
	return (len(m.partitions) == 0 || slices.Contains(m.partitions, r.Partition)) &&
		(m.from.kind == atStart || place[m.from.kind] >= m.from.value) &&
		(m.until.kind == atEnd || place[m.until.kind] < m.until.value), nil
}

// validate reads the whole input, and returns the number of selected records.
func (m *importer) validate(ctx context.Context, source io.Reader, size int64) (int64, error) {
	p := startProgress(m.s, "validated", size)
	defer p.finish()
	_, err := m.forEachRecord(ctx, &countingReader{source, &p.done}, func(*clientlib.Message, int64) error {
		p.records.Add(1)
		return nil
	})
	if err != nil {
		m.s.Log("odradek: nothing was imported")
	}
	return p.records.Load(), err
}

// send produces the selected records, and returns how many are stored. total is their number, or 0 if it is unknown.
func (m *importer) send(ctx context.Context, source io.Reader, total int64) (int64, error) {
	producer, err := m.s.Client.NewProducer(m.s.Producer)
	if err != nil {
		return 0, err
	}
	sending, stop := context.WithCancel(ctx)
	defer stop()
	p, pace, results := startProgress(m.s, "imported", total), pacer{rate: m.rate}, &ackTracker{}
	handled, err := m.forEachRecord(sending, source, func(message *clientlib.Message, line int64) error {
		if err := pace.wait(sending); err != nil {
			return err
		}
		sequence := results.register(line)
		err := producer.Produce(sending, message, func(_ clientlib.Sent, err error) {
			if results.complete(sequence, err); err != nil {
				stop()
			} else {
				p.done.Store(p.records.Add(1))
			}
		})
		if err != nil {
			results.unregisterLast()
			return fmt.Errorf("%s, line %d: %w", m.name, line, err)
		}
		return nil
	})
	flushErr := flush(ctx, producer)
	p.finish()
	o := results.outcome(handled)
	m.s.Log("%s imported to %s", countRecords(o.stored), m.target.name)
	if o.failure != nil {
		err = fmt.Errorf("%s, %w", m.name, o.failure)
	}
	if err = cmp.Or(err, flushErr); err != nil {
		m.s.Log("odradek: the import is incomplete: %s", o.resumeHint(m.count))
	}
	return o.stored, err
}

// flush waits for the records in flight. After an interrupt, it waits for at most flushGrace.
func flush(ctx context.Context, producer *clientlib.Producer) error {
	if err := producer.Flush(ctx); ctx.Err() == nil {
		return err
	}
	grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), flushGrace)
	defer cancel()
	return producer.Flush(grace)
}
