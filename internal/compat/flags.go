package main

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// flagOf is a flag as --help shows it.
type flagOf struct{ long, short, kind, standard string }

var (
	flagLine    = regexp.MustCompile(`^ +(?:-(\w), |    )--([\w-]+)(?: (\w+))?(?:   +(.*))?$`)
	defaultOf   = regexp.MustCompile(`\(default (.*)\)$`)
	wrapped     = regexp.MustCompile(`\n {7,}`) // continues a description; a flag is indented by at most 6
	commandLine = regexp.MustCompile(`^  ([\w-]+) `)
)

// commandHelp is what --help says of a command: the names below it, other names for it, and its flags.
type commandHelp struct {
	commands, aliases []string
	flags             []flagOf
}

func parseHelp(text string) (h commandHelp) {
	section := ""
	for line := range strings.Lines(wrapped.ReplaceAllString(text, " ")) {
		line = strings.TrimRight(line, "\n")
		switch {
		case line != "" && line[0] != ' ' && strings.HasSuffix(line, ":"):
			section = line
		case section == "Available Commands:":
			if m := commandLine.FindStringSubmatch(line); m != nil {
				h.commands = append(h.commands, m[1])
			}
		case section == "Aliases:" && strings.TrimSpace(line) != "":
			h.aliases = strings.Split(strings.TrimSpace(line), ", ")
		case section == "Flags:" || section == "Global Flags:":
			if m := flagLine.FindStringSubmatch(line); m != nil {
				f := flagOf{short: m[1], long: m[2], kind: m[3]}
				if d := defaultOf.FindStringSubmatch(m[4]); d != nil {
					f.standard = d[1]
				}
				h.flags = append(h.flags, f)
			}
		}
	}
	return h
}

// helps asks a program for the help of each of its commands, by their words.
func helps(ctx context.Context, program string, words ...string) (map[string]commandHelp, error) {
	text, err := output(ctx, ".", program, append(slices.Clone(words), "--help")...)
	if err != nil {
		return nil, err
	}
	h := parseHelp(text)
	out := map[string]commandHelp{strings.Join(words, " "): h}
	for _, name := range h.commands {
		below, err := helps(ctx, program, append(slices.Clone(words), name)...)
		if err != nil {
			return nil, err
		}
		for name, h := range below {
			out[name] = h
		}
	}
	return out, nil
}

// checkFlags demands every released command with its other names, and each of its flags with the same letter, kind and default.
func checkFlags(ctx context.Context, r *run) error {
	for _, pkg := range []string{".", "./bench"} {
		before, after, err := both(ctx, r, pkg, func(program string) (map[string]commandHelp, error) { return helps(ctx, program) })
		if err != nil {
			return err
		}
		name := map[string]string{".": "odradek", "./bench": "bench"}[pkg]
		if len(before) < 5 || len(before[""].flags) == 0 {
			return fmt.Errorf("cannot parse the output of %s --help: found too few commands or flags to check", name)
		}
		for words, old := range before {
			command := strings.TrimSpace(name + " " + words)
			now, ok := after[words]
			if !ok {
				r.broken("flags", "the command %s was removed", command)
				continue
			}
			for _, alias := range missingFrom(old.aliases, now.aliases) {
				r.broken("flags", "%s no longer has the alias %s", command, alias)
			}
			for _, f := range old.flags {
				r.compareFlag(command, f, now.flags)
			}
		}
	}
	return nil
}

func (r *run) compareFlag(command string, f flagOf, now []flagOf) {
	i := slices.IndexFunc(now, func(g flagOf) bool { return g.long == f.long })
	switch {
	case i < 0:
		r.broken("flags", "%s --%s was removed", command, f.long)
	case now[i].short != f.short && f.short != "":
		r.broken("flags", "%s -%s is no longer the short form of --%s", command, f.short, f.long)
	case now[i].kind != f.kind:
		r.broken("flags", "%s --%s has the type %q, was %q", command, f.long, now[i].kind, f.kind)
	case now[i].standard != f.standard:
		r.broken("flags", "%s --%s defaults to %q, was %q", command, f.long, now[i].standard, f.standard)
	}
}

// both does the same with the released program and with today's.
func both[T any](ctx context.Context, r *run, pkg string, do func(program string) (T, error)) (before, after T, err error) {
	var program string
	if program, err = r.released.program(ctx, pkg); err != nil {
		return before, after, err
	}
	if before, err = do(program); err != nil {
		return before, after, err
	}
	if program, err = r.today.program(ctx, pkg); err != nil {
		return before, after, err
	}
	after, err = do(program)
	return before, after, err
}

func missingFrom(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(s string) bool { return slices.Contains(b, s) })
}
