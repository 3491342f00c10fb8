package textfile

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"odradek/internal/base/input/textfile/variants"
)

const sample = "de:Köln\n\n日本:\U0001F9F5 \ufffd\n"

func write(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "input")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestEveryVariantGivesTheSameText(t *testing.T) {
	for name, content := range variants.Of(sample) {
		if got, err := Read(write(t, content), 100); err != nil || got != sample {
			t.Errorf("Read, %s: %q, %v", name, got, err)
		}
		if got, err := ReadArgument("-", strings.NewReader(content+content)); err != nil || got != sample+sample {
			t.Errorf("ReadArgument, %s, concatenated: %q, %v", name, got, err)
		}
		for _, in := range []io.Reader{strings.NewReader(content), iotest.OneByteReader(strings.NewReader(content))} {
			all, err := io.ReadAll(iotest.OneByteReader(NewReader(in, nil)))
			got := ""
			for line := range strings.Lines(string(all)) {
				got += string(TrimLine([]byte(line))) + "\n"
			}
			if err != nil || got != sample {
				t.Errorf("NewReader, %s: %q, %v", name, got, err)
			}
		}
	}
}

func TestFileErrorsContainThePath(t *testing.T) {
	for _, content := range []string{"123456789", "a\x00b\x00", "\xff\xfea"} {
		path := write(t, content)
		if _, err := Read(path, 8); err == nil || !strings.Contains(err.Error(), path) {
			t.Errorf("%q: %v", content, err)
		}
	}
	if _, err := Read(write(t, "12345678"), 8); err != nil {
		t.Errorf("file at the limit: %v", err)
	}
}

func TestInputWithoutMarkIsUnchanged(t *testing.T) {
	for _, content := range []string{"", "\xff", "\xef\xbb", "\x00\x00\xfe", "0\x82\r\n\x00\xff\xfe", "K\xf6ln\n"} {
		if got, err := ReadTextOrBinary(write(t, content), 100); err != nil || string(got) != content {
			t.Errorf("ReadTextOrBinary(%q): %q, %v", content, got, err)
		}
		notify := func(message string) { t.Errorf("%q: %s", content, message) }
		if got, err := io.ReadAll(NewReader(strings.NewReader(content), notify)); err != nil || string(got) != content {
			t.Errorf("NewReader(%q): %q, %v", content, got, err)
		}
	}
}

func TestInvalidTextHasALine(t *testing.T) {
	for name, content := range map[string]string{
		"ISO 8859-1":           "Köln\r\nhunter\xf6\n",
		"UTF-8 with BOM":       "\ufeffa\rhunter\xc3",
		"unpaired surrogate":   "\xff\xfe\n\x00\x00\xd8a\x00",
		"truncated UTF-16":     "\xfe\xff\x00\n\x00",
		"UTF-16LE without BOM": "\n\x00a\x00",
	} {
		path := write(t, content)
		_, fileErr := Read(path, 100)
		_, argumentErr := ReadArgument(path, nil)
		for _, err := range []error{fileErr, argumentErr} {
			if got := fmt.Sprint(err); !strings.HasPrefix(got, path+": line 2: ") ||
				!strings.HasSuffix(got, "as UTF-8") || strings.Contains(got, "hunter") {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

func TestStreamKeepsInvalidUTF8(t *testing.T) {
	want := strings.Repeat("K\xf6ln\x00\ufffd\xff\xfd\n", 1000)
	notify := func(message string) { t.Error(message) }
	for _, content := range []string{want, "\ufeff" + want} {
		if got, err := io.ReadAll(NewReader(strings.NewReader(content), notify)); err != nil || string(got) != want {
			t.Errorf("got %.40q, %v", got, err)
		}
	}
}

// The bytes of "ýＡ" include those of U+FFFD, but not at the start of a character.
func TestValidTextHidesNoSubstitute(t *testing.T) {
	const content = "\xfe\xff\x00\xfd\xff\x21\xd8\x00\x00b"
	if got, err := io.ReadAll(NewReader(strings.NewReader(content), nil)); !errors.Is(err, ErrEncoding) {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestStreamEndsAtInvalidUTF16(t *testing.T) {
	for _, content := range []string{"\xff\xfea\x00b", "\xff\xfea\x00\x00\xd8b\x00", "\xfe\xff\x00a\xd8\x00"} {
		got, err := io.ReadAll(NewReader(strings.NewReader(content), nil))
		if string(got) != "a" || !errors.Is(err, ErrEncoding) {
			t.Errorf("%q: %q, %v", content, got, err)
		}
	}
}

// A terminal or pipe delivers the next line later, so reading beyond the current line would block.
func TestReaderDoesNotReadBeyondTheLine(t *testing.T) {
	for name, content := range variants.Of("\n") {
		in := io.MultiReader(strings.NewReader(content), forbiddenReader{t})
		if _, err := bufio.NewReader(NewReader(in, nil)).ReadString('\n'); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

type forbiddenReader struct{ t *testing.T }

func (r forbiddenReader) Read([]byte) (int, error) {
	r.t.Error("read beyond the first line")
	return 0, io.EOF
}
