package loglevel

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
)

// levelNames are the level names of Log4j. The matching slog levels start at levelTrace and are levelStep apart.
var levelNames = []string{"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"}

const (
	levelStep  = slog.LevelInfo - slog.LevelDebug
	levelTrace = slog.LevelDebug - levelStep
)

// Levels are the levels of one node. In the zero value, all are INFO.
type Levels struct {
	effective [count]slog.LevelVar
	lowest    slog.LevelVar

	mu         sync.Mutex
	configured [count]*slog.Level // nil if the logger inherits its level
}

// change sets the level of a logger, or makes it inherit if the level is nil.
type change struct {
	logger Logger
	level  *slog.Level
}

// Parse reads the value of log.level: the root level and LOGGER=LEVEL pairs, separated by commas.
func Parse(text string) (*Levels, error) {
	l := &Levels{}
	for item := range strings.SplitSeq(text, ",") {
		name, level, named := strings.Cut(item, "=")
		if !named {
			name, level = Root.String(), item
		}
		c, err := parseChange(strings.TrimSpace(name), new(strings.ToUpper(strings.TrimSpace(level))))
		if err != nil {
			return nil, err
		}
		l.apply(c)
	}
	return l, nil
}

func parseChange(name string, level *string) (change, error) {
	logger, ok := find(name)
	if !ok {
		var known []string
		for logger := range count {
			known = append(known, logger.String())
		}
		return change{}, fmt.Errorf("the logger %.100q does not exist: use one of %s", name, strings.Join(known, ", "))
	}
	if level == nil {
		return change{logger: logger}, nil
	}
	i := slices.Index(levelNames, *level)
	if i < 0 {
		return change{}, fmt.Errorf("invalid log level %.20q: use one of %s", *level, strings.Join(levelNames, ", "))
	}
	return change{logger, new(levelTrace + slog.Level(i)*levelStep)}, nil
}

func (l *Levels) apply(c change) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.configured[c.logger] = c.level
	inherited, lowest := slog.LevelInfo, slog.LevelError
	for logger, own := range l.configured {
		level := inherited
		if own != nil {
			level = *own
		}
		if Logger(logger) <= All {
			inherited = level
		}
		l.effective[logger].Set(level)
		lowest = min(lowest, level)
	}
	l.lowest.Set(lowest)
}

// Of returns the current level of a logger, including later changes.
func (l *Levels) Of(logger Logger) slog.Leveler { return &l.effective[logger] }

// Debugs reports whether a logger writes DEBUG records.
func (l *Levels) Debugs(logger Logger) bool { return l.effective[logger].Level() <= slog.LevelDebug }

func (l *Levels) nameOf(logger Logger) string {
	return levelNames[(l.effective[logger].Level()-levelTrace)/levelStep]
}

// Filter returns a handler that drops the records below the level of their message's logger. It passes DEBUG records to
// next if next accepts INFO.
func (l *Levels) Filter(next slog.Handler, loggerOf func(msg string) Logger) slog.Handler {
	return filter{next, l, loggerOf}
}

type filter struct {
	next     slog.Handler
	levels   *Levels
	loggerOf func(msg string) Logger
}

func (f filter) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= f.levels.lowest.Level() && f.next.Enabled(ctx, max(level, slog.LevelInfo))
}

// Drops reports whether the filter discards a record. Package loglimit calls it, so that discarded records do not count
// toward a rate limit.
func (f filter) Drops(r slog.Record) bool {
	return r.Level < f.levels.Of(f.loggerOf(r.Message)).Level()
}

func (f filter) Handle(ctx context.Context, r slog.Record) error {
	if f.Drops(r) {
		return nil
	}
	return f.next.Handle(ctx, r)
}

func (f filter) WithAttrs(attrs []slog.Attr) slog.Handler {
	return filter{f.next.WithAttrs(attrs), f.levels, f.loggerOf}
}

func (f filter) WithGroup(name string) slog.Handler {
	return filter{f.next.WithGroup(name), f.levels, f.loggerOf}
}
