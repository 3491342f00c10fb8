// Package textfile reads the text that users supply, as editors and shells save it: UTF-8 with or without a
// byte-order mark, UTF-16 with a byte-order mark, and any line endings. A test in internal/archtest rejects file
// reads that bypass this package.
package textfile

import (
	"fmt"
	"io"
	"os"
	"strings"

	"odradek/core/base/properties"
)

var lineEndings = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// Read returns the text of a file as UTF-8 with LF line endings. It rejects a file of more than limit bytes.
// Every error contains the path.
func Read(path string, limit int64) (string, error) {
	content, err := readBytes(path, limit)
	if err != nil {
		return "", err
	}
	text, err := Decode(content)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// ReadTextOrBinary reads a file that is either text or binary, such as a key store in PEM or PKCS #12 format. It
// decodes a file that starts with a byte-order mark, and returns any other file unchanged.
func ReadTextOrBinary(path string, limit int64) ([]byte, error) {
	content, err := readBytes(path, limit)
	if err != nil || markOf(content) == nil {
		return content, err
	}
	text, err := Decode(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return []byte(text), nil
}

// ReadArgument reads the file that a command-line argument names, or stdin if the argument is "-". It has no size
// limit. Every error contains the name that ArgumentName returns.
func ReadArgument(argument string, stdin io.Reader) (string, error) {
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
	var text string
	if err == nil {
		text, err = Decode(content)
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w", ArgumentName(argument), err)
	}
	return text, nil
}

// ArgumentName returns the name of ReadArgument's input for error messages.
func ArgumentName(argument string) string {
	if argument == "-" {
		return "standard input"
	}
	return argument
}

// Decode converts the content of a text file to UTF-8 with LF line endings. Like Java, it reads content that is not
// valid UTF-8 as ISO 8859-1.
func Decode(content []byte) (string, error) {
	text, err := properties.Decode(content)
	if err != nil {
		return "", err
	}
	if strings.Contains(text, "\r") {
		text = lineEndings.Replace(text)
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
