package registry_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"odradek/clientlib/odradektest"
)

// api sends requests to a registry.
type api struct {
	t      *testing.T
	client *http.Client
	url    string
}

// inMemory runs a test against a test broker on a simulated clock, so a slow machine cannot cause a timeout.
func inMemory(t *testing.T, test func(*testing.T, *odradektest.Broker, api), options ...odradektest.Option) {
	synctest.Test(t, func(t *testing.T) {
		k := odradektest.Start(t, append(options, odradektest.Registry())...)
		test(t, k, api{t, k.RegistryHTTPClient(), k.RegistryURL()})
	})
}

var singleQuoted = regexp.MustCompile(`'[^']*'`)

// expand replaces 'text' with a JSON string, which keeps embedded schemas readable.
func expand(text string) string {
	return singleQuoted.ReplaceAllStringFunc(text, func(s string) string { return strconv.Quote(s[1 : len(s)-1]) })
}

// send takes "METHOD PATH [BODY]". It returns the body, or "CODE message" for an error.
func (a api) send(line string) string {
	a.t.Helper()
	parts := strings.SplitN(line+" ", " ", 3)
	request, err := http.NewRequest(parts[0], a.url+parts[1], strings.NewReader(strings.TrimSpace(parts[2])))
	if err != nil {
		return err.Error()
	}
	response, err := a.client.Do(request)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	if response.StatusCode == http.StatusOK {
		return strings.TrimSpace(string(body))
	}
	var failure struct {
		Code    json.Number `json:"error_code"`
		Message string
	}
	if json.Unmarshal(body, &failure) != nil || !strings.HasPrefix(string(failure.Code), response.Status[:3]) {
		a.t.Errorf("%.100s: status %s with the body %s", line, response.Status, body)
	}
	return fmt.Sprint(failure.Code, " ", failure.Message)
}

// run executes lines of the form "METHOD PATH [BODY] => RESPONSE". In RESPONSE, * matches any text, and
// \n a line break.
func (a api) run(script string) {
	a.t.Helper()
	for line := range strings.Lines(strings.ReplaceAll(script, "\n  ", " ")) { // two spaces continue a line
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		request, want, _ := strings.Cut(expand(line), " => ")
		pattern := "(?s)^" + strings.NewReplacer(`\*`, ".*", `\\n`, `\n`).Replace(regexp.QuoteMeta(want)) + "$"
		if got := a.send(request); !regexp.MustCompile(pattern).MatchString(got) {
			a.t.Errorf("%.300s\n got: %.600s\nwant: %s", request, got, want)
		}
	}
}

func TestRESTScripts(t *testing.T) {
	files, _ := filepath.Glob("testdata/*.txt")
	if len(files) == 0 {
		t.Fatal("no scripts")
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			script, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			inMemory(t, func(_ *testing.T, _ *odradektest.Broker, a api) { a.run(string(script)) })
		})
	}
}
