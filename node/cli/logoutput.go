package cli

import (
	"io"
	"os"
	"time"

	"golang.org/x/term"

	"odradek/node/internal/termlog"
	"odradek/node/logpipe"
	"odradek/node/settings"
)

// openLog returns the writer for the log and the banner, which never blocks. On a terminal it is a termlog.Screen,
// unless log.format is set.
func openLog(out io.Writer, given *settings.Settings) (_ io.Writer, closeLog func()) {
	logpipe.Outlive()
	pipe := logpipe.New(out)
	file, isFile := out.(*os.File)
	if !isFile || !term.IsTerminal(int(file.Fd())) || hasLogFormat(given) {
		return pipe, func() { pipe.Close(time.Second) }
	}
	screen := termlog.New(pipe)
	return screen, func() {
		screen.Flush()
		pipe.Close(time.Second)
	}
}

func hasLogFormat(given *settings.Settings) bool {
	for _, entry := range given.Given {
		if entry.Key == "log.format" {
			return true
		}
	}
	return false
}
