package cli

import (
	"errors"
	"fmt"
	"strings"

	"golang.org/x/term"

	"odradek/core/security"
	"odradek/internal/input/textfile"
	"odradek/node/system"
)

// passwordMax bounds a file with a password.
const passwordMax = 64 << 10

// passwordOf reads a user's password from --password-file, or asks for it on the terminal.
func (f *common) passwordOf(user string) (security.Secret, error) {
	if f.password != "" {
		return readPassword("password-file", f.password)
	}
	typed, err := typePassword("Password for " + user + ": ")
	if errors.Is(err, errNoTerminal) {
		err = usagef("no password for user %s: set sasl.password in a client properties file (--config), or use "+
			"--password-file", user)
	}
	return typed[0], err
}

// newPassword reads the password that a user is to get from a file, or asks for it twice on the
// terminal, where a mistake would not be seen.
func newPassword(user, file string) (security.Secret, error) {
	if file != "" {
		return readPassword("new-password-file", file)
	}
	typed, err := typePassword("New password for "+user+": ", "Repeat the password: ")
	switch {
	case errors.Is(err, errNoTerminal):
		err = usagef("cannot prompt for the password of %s without a terminal: use --new-password-file", user)
	case err == nil && typed[0] == "":
		err = usagef("the password is empty")
	case err == nil && typed[0] != typed[1]:
		err = usagef("the passwords do not match; nothing was changed")
	}
	return typed[0], err
}

var errNoTerminal = errors.New("no terminal is available")

// typePassword asks on the terminal, and returns an answer for each question.
func typePassword(questions ...string) ([]security.Secret, error) {
	answers := make([]security.Secret, len(questions))
	keys, terminal, err := system.Terminal()
	if err != nil {
		return answers, errNoTerminal
	}
	defer keys.Close()
	defer terminal.Close()
	for i, question := range questions {
		fmt.Fprint(terminal, question)
		typed, err := term.ReadPassword(int(keys.Fd()))
		fmt.Fprintln(terminal)
		if err != nil {
			return answers, err
		}
		answers[i] = security.Secret(typed)
	}
	return answers, nil
}

// readPassword reads a file that holds a password and nothing else, as editors save it; the end of
// its line does not count.
func readPassword(flag, path string) (security.Secret, error) {
	text, err := textfile.Read(path, passwordMax)
	if err != nil {
		return "", usagef("--%s: %w", flag, err)
	}
	password := strings.TrimRight(text, "\r\n")
	switch {
	case password == "":
		return "", usagef("--%s %s is empty", flag, path)
	case strings.ContainsAny(password, "\r\n"):
		return "", usagef("--%s %s has more than one line: the file must contain only the password", flag, path)
	}
	return security.Secret(password), nil
}
