package admin

import (
	"net/http"
	"os"
	"strings"
)

// cmdline serves /debug/pprof/cmdline with the program, its subcommand and the flag names. It omits the values, because
// --set may contain passwords and other systems scrape this listener.
func cmdline(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	_, _ = w.Write([]byte(strings.Join(withoutValues(os.Args), "\x00")))
}

// withoutValues redacts the values in a command line. A value is the text after an equals sign, or the argument after a
// flag. The key of a key=value argument is kept.
func withoutValues(args []string) []string {
	out := make([]string, 0, len(args))
	flags := false
	for i, arg := range args {
		name, _, assigned := strings.Cut(arg, "=")
		isFlag := strings.HasPrefix(arg, "-")
		flags = flags || isFlag
		switch {
		case i == 0, !flags, isFlag && !assigned:
			out = append(out, arg)
		case assigned:
			out = append(out, name+"=…")
		default:
			out = append(out, "…")
		}
	}
	return out
}
