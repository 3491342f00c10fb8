package cli

import (
	"errors"
	"fmt"
	"strings"

	"golang.org/x/term"

	"odradek/core/security"
	"odradek/internal/base/input/textfile"
	"odradek/internal/base/system"
)

// passwordMax is the size limit of a password file.
const passwordMax = 64 << 10

// passwordOf reads a user's password from --password-file, or prompts for it on the terminal.
func (f *common) passwordOf(user string) (security.Secret, error) {
	if f.password != "" {
		return readPassword("password-file", f.password)
	}
	typed, err := promptPasswords("Password for " + user + ": ")
	if errors.Is(err, errNoTerminal) {
		err = usagef("no password for user %s: set sasl.password in a client properties file (--config), or use "+
			"--password-file", user)
	}
	return typed[0], err
}

// newPassword reads a user's new password from a file. Without a file it prompts twice, because the terminal does not
// echo a typing error.
func newPassword(user, file string) (security.Secret, error) {
	if file != "" {
		return readPassword("new-password-file", file)
	}
	typed, err := promptPasswords("New password for "+user+": ", "Repeat the password: ")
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

// promptPasswords shows each prompt on the terminal, and returns the passwords entered.
func promptPasswords(prompts ...string) ([]security.Secret, error) {
	responses := make([]security.Secret, len(prompts))
	keys, terminal, err := system.Terminal()
	if err != nil {
		return responses, errNoTerminal
	}
	defer keys.Close()
	defer terminal.Close()
	for i, prompt := range prompts {
		fmt.Fprint(terminal, prompt)
		typed, err := term.ReadPassword(int(keys.Fd()))
		fmt.Fprintln(terminal)
		if err != nil {
			return responses, err
		}
		responses[i] = security.Secret(typed)
	}
	return responses, nil
}

// readPassword reads a file that contains only a password. It ignores a byte order mark and trailing line breaks.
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
