package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"odradek/internal/testkit/need"
)

// checkCommands runs the commands of the released README, and those of commands.txt, with the released program and with today's: they end with the same exit code and
// print in the same form.
func checkCommands(ctx context.Context, r *run) error {
	list, err := readmeCommands(r.released.dir)
	if err != nil {
		return err
	}
	if len(list) < 5 {
		return fmt.Errorf("the release's README has only %d commands, too few for a meaningful check", len(list))
	}
	further, err := furtherCommands(r.repo)
	if err != nil {
		return err
	}
	// commands.txt writes the history before it checks it. A README may check one without writing it.
	list = slices.DeleteFunc(list, func(c command) bool { return c.Line == "./odradek check $HISTORY" })
	list = append(list, further...)
	program, err := r.released.program(ctx, ".")
	if err != nil {
		return err
	}
	dir := filepath.Join(r.work, "commands-released")
	history := filepath.Join(dir, "h") // as commands.txt has the simulator call it
	before, err := transcribe(ctx, program, dir, history, list)
	if errors.Is(err, errNoNamespace) {
		fmt.Println(need.MissingPrefix+"the comparison of the commands cannot run:", err)
		return nil
	}
	if err != nil {
		return fmt.Errorf("previous release: %w", err)
	}
	if program, err = r.today.program(ctx, "."); err != nil {
		return err
	}
	after, err := transcribe(ctx, program, filepath.Join(r.work, "commands-today"), history, before)
	if err != nil {
		r.broken("commands", "%v", err)
		return nil
	}
	for i := range before {
		if b, a := &before[i], &after[i]; b.Code != a.Code {
			r.broken("commands", "%s: exit code %d, was %d", b.Line, a.Code, b.Code)
		} else if what := differs(b.lasting(), a.lasting()); what != "" {
			r.broken("commands", "%s: %s", b.Line, what)
		}
	}
	text, err := json.MarshalIndent([][]command{before, after}, "", " ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(r.work, "commands.json"), text, 0o644)
}

// lasting is what scripts may read of the output. What struck in a seed may be something else in each main: of that it is the last line.
func (c *command) lasting() string {
	if text := strings.TrimSpace(c.Output); strings.Contains(c.Line, "odradek sim ") {
		return text[strings.LastIndex(text, "\n")+1:]
	}
	if strings.HasSuffix(c.Line, " --help") { // descriptions may be reworded; checkFlags compares the flags
		return strings.Join(helpCommandLines.FindAllString(c.Output, -1), "\n")
	}
	return c.Output
}

// helpCommandLines matches the usage line and the examples in a help text.
var helpCommandLines = regexp.MustCompile(`(?m)^  odradek .*$`)

// What differs from run to run: ids of 22 letters, which may begin or end with a dash; hashes and numbers.
var (
	ids      = regexp.MustCompile(`[\w-]+`)
	volatile = regexp.MustCompile(`\b[0-9a-f]{8,}\b|-?\d[\d.]*(?:[µnm]?s\b)?`)
	columns  = regexp.MustCompile(`  +`) // a longer word in another line moves them
)

func form(line string) string {
	line = ids.ReplaceAllStringFunc(strings.TrimRight(line, " "), func(word string) string {
		if len(word) == 22 {
			return "0"
		}
		return word
	})
	return columns.ReplaceAllString(volatile.ReplaceAllString(line, "0"), "  ")
}

// differs says what a reader of the old output would miss in the new one. Lines, columns at the end and keys of JSON may be added, and partitions come in any order.
func differs(before, after string) string {
	var old, now any
	if json.Unmarshal([]byte(before), &old) == nil && json.Unmarshal([]byte(after), &now) == nil {
		return jsonLacks("", old, now)
	}
	left := strings.Split(after, "\n")
	for line := range strings.Lines(before) {
		line = strings.TrimRight(line, "\n")
		i := slices.IndexFunc(left, func(other string) bool { return sameLine(line, other) })
		if i < 0 {
			return fmt.Sprintf("no output line matches %q", line)
		}
		left = slices.Delete(left, i, i+1)
	}
	return ""
}

func sameLine(before, after string) bool {
	var old, now map[string]any
	if strings.HasPrefix(before, "{") && json.Unmarshal([]byte(before), &old) == nil && json.Unmarshal([]byte(after), &now) == nil {
		return jsonLacks("", old, now) == ""
	}
	return form(before) == form(after) || strings.HasPrefix(form(after), form(before)+"\t")
}

// jsonLacks names a key of old that now lacks, or has with another type.
func jsonLacks(path string, old, now any) string {
	switch old := old.(type) {
	case map[string]any:
		n, ok := now.(map[string]any)
		if !ok {
			return path + " is no longer an object"
		}
		for _, key := range slices.Sorted(maps.Keys(old)) {
			value, ok := n[key]
			if !ok {
				return path + "." + key + " was removed"
			}
			if what := jsonLacks(path+"."+key, old[key], value); what != "" {
				return what
			}
		}
	case []any:
		n, ok := now.([]any)
		if !ok {
			return path + " is no longer an array"
		}
		if len(old) > 0 && len(n) > 0 {
			return jsonLacks(path+"[]", old[0], n[0])
		}
		if len(old) > 0 {
			return path + " is empty"
		}
	case string:
		if _, ok := now.(string); !ok && now != nil {
			return path + " is no longer a string"
		}
	case float64:
		if _, ok := now.(float64); !ok && now != nil {
			return path + " is no longer a number"
		}
	case bool:
		if _, ok := now.(bool); !ok {
			return path + " is no longer a boolean"
		}
	}
	return ""
}
