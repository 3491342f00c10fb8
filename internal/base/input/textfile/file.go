// Package textfile reads the text that users supply, as editors and shells save it: UTF-8 with or without a
// byte-order mark, UTF-16 with a byte-order mark, and any line endings. A test in internal/archtest rejects file
// reads that bypass this package.
package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/transform"
)

// ErrInvalid is the error for invalid text. It never includes the text, which can be a secret.
var ErrInvalid = errors.New("the text has an invalid character: save the file as UTF-8")

var lineEndings = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// Read returns the text of a file as valid UTF-8 with LF line endings. It rejects a file of more than limit bytes.
// Every error contains the path. For a format with comments, use ReadUnchecked.
func Read(path string, limit int64) (string, error) {
	text, err := ReadUnchecked(path, limit)
	if err != nil {
		return "", err
	}
	return checked(path, text)
}

// ReadUnchecked is like Read, but returns invalid characters as invalid UTF-8, so that they do no harm in a comment.
// The caller must Check each key and value.
func ReadUnchecked(path string, limit int64) (string, error) {
	content, err := readBytes(path, limit)
	if err != nil {
		return "", err
	}
	return toText(path, content)
}

// Check returns ErrInvalid, with the number of the line, unless a text that starts on the given line is valid.
func Check(text string, line int) error {
	for part := range strings.Lines(text) {
		if !utf8.ValidString(part) {
			return fmt.Errorf("line %d: %w", line, ErrInvalid)
		}
		line++
	}
	return nil
}

func checked(name, text string) (string, error) {
	if err := Check(text, 1); err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	return text, nil
}

// ReadTextOrBinary reads a file that is either text or binary, such as a key store in PEM or PKCS #12 format. It
// decodes a file that starts with a byte-order mark, and returns any other file unchanged.
func ReadTextOrBinary(path string, limit int64) ([]byte, error) {
	content, err := readBytes(path, limit)
	return decode(content), err
}

// ReadArgument is like Read for the file that a command-line argument names, or stdin if the argument is "-". It has
// no size limit. Every error contains the name that ArgumentName returns.
func ReadArgument(argument string, stdin io.Reader) (string, error) {
	text, err := ReadArgumentUnchecked(argument, stdin)
	if err != nil {
		return "", err
	}
	return checked(ArgumentName(argument), text)
}

// ReadArgumentUnchecked is like ReadArgument, but the caller must Check each key and value.
func ReadArgumentUnchecked(argument string, stdin io.Reader) (string, error) {
	var content []byte
	var err error
	if argument == "-" {
		content, err = io.ReadAll(stdin)
	} else {
		content, err = os.ReadFile(argument)
	}
	if pathError, ok := err.(*os.PathError); ok {
		err = pathError.Err
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w", ArgumentName(argument), err)
	}
	return toText(ArgumentName(argument), content)
}

// ArgumentName returns the name of ReadArgument's input for error messages.
func ArgumentName(argument string) string {
	if argument == "-" {
		return "standard input"
	}
	return argument
}

// decode returns invalid UTF-16 as invalid UTF-8, so that Check finds both.
func decode(content []byte) []byte {
	text, _, _ := transform.Bytes(newDecoder(), content) // The decoder never fails.
	if hasSubstitutes(content, text) {
		return bytes.ReplaceAll(text, []byte(replacement), []byte{0xff})
	}
	return text
}

// toText decodes a file and converts its line endings. It rejects a binary file.
func toText(name string, content []byte) (string, error) {
	text := string(decode(content))
	if strings.Contains(text, "\r") {
		text = lineEndings.Replace(text)
	}
	isControl := func(r rune) bool { return r < ' ' && !strings.ContainsRune("\t\n\f", r) }
	if i := strings.IndexFunc(text, isControl); i >= 0 {
		return "", fmt.Errorf("%s: line %d: the text has a control character: check that this is a text file, and "+
			"save it as UTF-8", name, 1+strings.Count(text[:i], "\n"))
	}
	return strings.ReplaceAll(text, "\n"+byteOrderMark, "\n"), nil // Concatenated files have one mark each.
}

func readBytes(path string, limit int64) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(content)) > limit {
		return nil, fmt.Errorf("%s is larger than the limit of %d bytes: check that the path is correct", path, limit)
	}
	return content, nil
}
