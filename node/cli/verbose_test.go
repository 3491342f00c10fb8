package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"odradek/internal/base/freeport"
	"odradek/internal/testkit/testcluster"
)

func get(t *testing.T, url string) (int, string) {
	t.Helper()
	resp, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

var adminLine = regexp.MustCompile(`admin(?: +|":")(http://[^\s"]+)`)

// TestReadyVerbose checks a node's /readyz?verbose page, its JSON log and the version in its metrics.
func TestReadyVerbose(t *testing.T) {
	dir, remove := testcluster.RoomyDir(t.TempDir())
	t.Cleanup(remove)
	f := flagsFor(filepath.Join(dir, "data"), "log.format=json")
	f.set = append(f.set, "admin.listener=127.0.0.1:0")
	end, out := serving(t, f)
	at := adminLine.FindStringSubmatch(out.String())[1]
	if code, text := get(t, at+"/readyz"); code != http.StatusOK || text != "ok\n" {
		t.Errorf("%d %q", code, text)
	}
	code, text := get(t, at+"/readyz?verbose")
	if code != http.StatusOK {
		t.Errorf("status %d", code)
	}
	for _, want := range []string{"[+]recovery\n", "[+]quorum\n", "[+]registration\n",
		"[+]leaders: this node leads 0 of its 0 replicas\n", "[+]space: ", "MiB free\n", "\nready\n"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q lacks %q", text, want)
		}
	}
	if _, text := get(t, at+"/metrics"); !strings.Contains(text, "odradek_build_info{goversion=") {
		t.Error("the metrics lack the version")
	}
	for _, path := range []string{"/metrics", "/metrics/detail"} {
		if _, text := get(t, at+path); !strings.Contains(text, `odradek_troubles{urgency="now"} 0`) {
			t.Errorf("%s lacks the node's health problems", path)
		}
	}
	if err := end(); err != nil {
		t.Fatal(err)
	}
	var line struct{ Msg, Version string }
	first, _, _ := strings.Cut(out.String(), "\n")
	if err := json.Unmarshal([]byte(first), &line); err != nil || line.Msg != "odradek starts" || line.Version == "" {
		t.Errorf("%v: %s", err, first)
	}
}

// TestWaitsForOthers checks that the console of the first of three nodes shows which nodes it is waiting for.
func TestWaitsForOthers(t *testing.T) {
	ports, err := freeport.Ports(4)
	if err != nil {
		t.Fatal(err)
	}
	f := flagsFor(filepath.Join(t.TempDir(), "data"), fmt.Sprintf("admin.listener=127.0.0.1:%d", ports[0]), "node.id=1",
		"controller.listener.names=CONTROLLER", fmt.Sprintf("listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:%d", ports[1]),
		fmt.Sprintf("controller.quorum.voters=1@127.0.0.1:%d,2@127.0.0.1:%d,3@127.0.0.1:%d", ports[1], ports[2], ports[3]))
	f.cluster = "4L6g3nShT-eMCtK--X86sw"
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- serve(ctx, f, new(output)) }()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d/", ports[0]), nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Accept", "text/html")
	text := ""
	for deadline := time.Now().Add(time.Minute); !strings.Contains(text,
		"2 and 3 do not respond"); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("the page is %s", text)
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil { // The node is not listening yet.
			continue
		}
		page, _ := io.ReadAll(resp.Body)
		resp.Body.Close()
		text = string(page)
	}
	cancel()
	if err := <-done; err != nil {
		t.Error(err)
	}
}
