package cli

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"odradek/clientlib/proto"
)

// worded is an error in the words of who has to act on it. What it was stays in it.
type worded struct {
	error
	text string
}

func (w worded) Error() string { return w.text }
func (w worded) Unwrap() error { return w.error }

// loginOf finds the mechanism, where it is told, and the address in the error of a login.
var loginOf = regexp.MustCompile(`(?:mechanism (\S+) )?from (\S+)$`)

// inWords says of errors that everybody meets what to do, in front of what the protocol calls them.
func inWords(err error) error {
	text := err.Error()
	switch {
	case errors.Is(err, proto.ErrLogin) && strings.Contains(text, "Authentication failed") &&
		!strings.Contains(text, "GSSAPI") && !strings.Contains(text, "invalid_token"): // these name their cause
		where := ""
		if m := loginOf.FindStringSubmatch(text); m != nil {
			where = " (" + strings.TrimPrefix(m[1]+" at "+m[2], " at ") + ")"
		}
		return worded{err, "authentication failed: incorrect user name or password" + where +
			"; check sasl.username, and sasl.password or --password-file"}
	case errors.Is(err, proto.ErrUnreachable) && strings.Contains(text, "closed the connection immediately"):
		return worded{err, text + "; you can set it in a file with --config client.properties"}
	}
	return err
}

// errorLinesMax limits the lines of an error, which can have one for each partition or group.
const errorLinesMax = 20

// abridged shortens the text of many joined errors.
func abridged(err error) error {
	if err == nil {
		return nil
	}
	lines := strings.Split(err.Error(), "\n")
	if len(lines) <= errorLinesMax {
		return err
	}
	return worded{err, fmt.Sprintf("%s\nand %s", strings.Join(lines[:errorLinesMax], "\n"),
		count(int64(len(lines)-errorLinesMax), "more error"))}
}
