package e2e

import (
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
)

var copyableCommand = regexp.MustCompile(`<code class="command">([^<]*)</code>`)

// TestConsoleCommandsOnASecuredCluster runs the commands of the console's pages in a shell, against a listener with TLS
// and SASL. It covers a node's console, and each way to give credentials to odradek console.
func TestConsoleCommandsOnASecuredCluster(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	s := startSecured(t)
	// --password-file replaces the prompt on a terminal.
	password := "--password-file " + s.ca.Write("admin.password", []byte("admin's"))
	console := "http://" + s.admin
	admin := signInOverHTTP(t, console, "PLAIN", "admin", "admin's")
	for _, path := range []string{"/", "/topics", "/topic?name=t", "/messages?topic=t", "/groups", "/cluster",
		"/transactions", "/moves", "/users", "/acls", "/quotas"} {
		_, page := fetchPage(t, admin, console+path)
		runCopiedCommands(t, page, password)
	}
	receipt := postForm(t, admin, console+"/topics/create", url.Values{"name": {"copied"}})
	s.odradek(t, "topic", "delete", "copied")
	runCopiedCommands(t, receipt, password) // creates the topic again, and describes it

	alice := signInOverHTTP(t, console, "SCRAM-SHA-512", "alice", alicesPassword)
	_, page := fetchPage(t, alice, console+"/messages?topic=t")
	runCopiedCommands(t, page, "--password-file "+s.ca.Path("password"))
	if status, page := fetchPage(t, alice, console); status != http.StatusOK ||
		strings.Contains(page, "Produce latency") {
		t.Errorf("want an overview without the broker's latency for a user who may not describe the cluster:\n%s", page)
	}

	s.odradek(t, "profile", "add", "secured")
	t.Setenv("SASL_PASSWORD", "admin's")
	for _, flags := range [][]string{
		{}, // the current profile
		{"--bootstrap", s.saslAddress, "--config", s.adminProperties},
		{"--bootstrap", s.saslAddress, "-X", "security.protocol=SASL_SSL", "-X", "sasl.mechanism=PLAIN", "-X",
			"ssl.ca.location=" + s.ca.Path("ca.pem"), "-X", "sasl.username=admin", "-X", "sasl.password=admin's"},
	} {
		_, page := fetchPage(t, http.DefaultClient, startConsoleWith(t, flags...)+"/topic?name=t")
		runCopiedCommands(t, page, "")
	}
}

func signInOverHTTP(t *testing.T, console, mechanism, user, password string) *http.Client {
	client := new(http.Client)
	client.Jar, _ = cookiejar.New(nil)
	postForm(t, client, console+"/login", url.Values{"mechanism": {mechanism}, "user": {user}, "password": {password}})
	return client
}

func postForm(t *testing.T, client *http.Client, address string, form url.Values) string {
	t.Helper()
	resp, err := client.PostForm(address, form)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	page, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s, %v\n%s", address, resp.Status, err, page)
	}
	return string(page)
}

// runCopiedCommands runs each command that a page offers to copy, with extra flags.
func runCopiedCommands(t *testing.T, page, extra string) {
	t.Helper()
	path, err := binary()
	commands := copyableCommand.FindAllStringSubmatch(page, -1)
	if err != nil || len(commands) == 0 {
		t.Fatalf("there is no command to run (%v):\n%s", err, page)
	}
	for _, match := range commands {
		line := html.UnescapeString(match[1])
		if strings.Contains(line, "admin'") || strings.Contains(line, alicesPassword) {
			t.Errorf("the command contains a password: %s", line)
		}
		shell := exec.CommandContext(t.Context(), need.Tool(t, "bash"), "-c",
			`odradek() { "$BINARY" "$@" `+extra+"; }\n"+line)
		shell.Env = append(os.Environ(), "BINARY="+path)
		out, err := shell.CombinedOutput()
		// The health check can find a problem of the test machine, such as a full disk.
		if err != nil && (!strings.Contains(line, "cluster health") || !strings.Contains(string(out), "problem")) {
			t.Errorf("%s: %v\n%s", line, err, out)
		}
	}
}
