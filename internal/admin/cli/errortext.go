package cli

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"odradek/clientlib/proto"
)

// rewordedError replaces the text of an error with a message for the user. It wraps the original error.
type rewordedError struct {
	error
	text string
}

func (w rewordedError) Error() string { return w.text }
func (w rewordedError) Unwrap() error { return w.error }

// authErrorPattern extracts the address and, if present, the mechanism from an authentication error.
var authErrorPattern = regexp.MustCompile(`(?:mechanism (\S+) )?from (\S+)$`)

// explainError replaces the protocol-level text of common errors with advice on how to fix them.
func explainError(err error) error {
	text := err.Error()
	switch {
	case errors.Is(err, proto.ErrLogin) && strings.Contains(text, "Authentication failed") &&
		// These errors already name their cause.
		!strings.Contains(text, "GSSAPI") && !strings.Contains(text, "invalid_token"):
		where := ""
		if m := authErrorPattern.FindStringSubmatch(text); m != nil {
			where = " (" + strings.TrimPrefix(m[1]+" at "+m[2], " at ") + ")"
		}
		return rewordedError{err, "authentication failed: incorrect user name or password" + where +
			"; check sasl.username, and sasl.password or --password-file"}
	case errors.Is(err, proto.ErrUnreachable) && strings.Contains(text, "closed the connection immediately"):
		return rewordedError{err, text + "; you can set security.protocol in a file with --config client.properties"}
	}
	return err
}

// errorLinesMax limits the lines of an error, which can have one for each partition or group.
const errorLinesMax = 20

// truncateError shortens the text of an error that has more than errorLinesMax lines.
func truncateError(err error) error {
	if err == nil {
		return nil
	}
	lines := strings.Split(err.Error(), "\n")
	if len(lines) <= errorLinesMax {
		return err
	}
	return rewordedError{err, fmt.Sprintf("%s\nand %s", strings.Join(lines[:errorLinesMax], "\n"),
		count(int64(len(lines)-errorLinesMax), "more error"))}
}
