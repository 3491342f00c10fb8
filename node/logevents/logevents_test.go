package logevents

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"odradek/internal/testkit/golden"
)

func TestDescribe(t *testing.T) {
	var out strings.Builder
	log := slog.New(Describe(slog.NewTextHandler(&out, nil))).With("node", 1)
	for _, c := range []struct {
		msg  string
		args []any
		want string // the end of the line
	}{
		{"the recording goes on", []any{"path", "/r"}, `node=1 path=/r description="flight recorder resumed"`},
		{"connection closed: idle", nil, `node=1 description="the broker closed a client connection"`},
		{"voter-behind", []any{"description", "own", "remedy", "wait"}, "node=1 description=own remedy=wait"},
		{"unlisted", nil, "msg=unlisted node=1"},
	} {
		out.Reset()
		log.Info(c.msg, c.args...)
		if !strings.HasSuffix(out.String(), c.want+"\n") {
			t.Errorf("got %q, want it to end with %q", out.String(), c.want)
		}
	}
}

const introduction = `# Log event reference

This page lists every message that a node logs. The ´msg´ field identifies the event and is stable across releases, so
you can alert on it. The ´description´ field explains the event in plain English. Its wording can change, as can the
wording of ´hint´, ´meaning´, ´reason´ and ´remedy´. A record has only those of the listed fields that apply.

For the log format, see [Logging](../operations/monitoring.md#logging). To update this page, run
´scripts/generate´.
`

func TestPage(t *testing.T) {
	page := strings.ReplaceAll(introduction, "´", "`")
	unlisted := len(events)
	for _, section := range []struct {
		title  string
		events []Event
	}{
		{"Cluster, partition and group events", stateEvents},
		{"Startup, shutdown and connections between nodes", nodeEvents},
		{"Configuration", configEvents},
		{"Disks and the flight recorder", storageEvents},
		{"Client connections and security", securityEvents},
		{"Schema registry and HTTP listeners", registryEvents},
		{"Tiered storage and backup", tierEvents},
		{"Cluster mirroring", mirrorEvents},
		{"Self-healing", healingEvents},
		{"Iceberg tables", icebergEvents},
		{"Log levels and debug output", debugEvents},
	} {
		page += "\n## " + section.title + "\n\n| `msg` | Level | Logger | Fields | Meaning | Action |\n" +
			"|---|---|---|---|---|---|\n"
		byMsg := func(a, b Event) int { return strings.Compare(strings.ToLower(a.Msg), strings.ToLower(b.Msg)) }
		for _, e := range slices.SortedFunc(slices.Values(section.events), byMsg) {
			page += row(e)
			unlisted--
		}
	}
	if unlisted != 0 {
		t.Errorf("%d events are in no section of the page", unlisted)
	}
	golden.Page(t, "../../docs/reference/log-events.md", page)
}

func row(e Event) string {
	if strings.HasSuffix(e.Msg, ": ") {
		e.Msg += "CAUSE"
	}
	if e.Fields != "" {
		e.Fields = "`" + strings.ReplaceAll(e.Fields, " ", "`, `") + "`"
	}
	if e.Action == "" {
		e.Action = "None."
	}
	meaning := golden.Cell(e.Description)
	meaning = strings.ToUpper(meaning[:1]) + meaning[1:] + "."
	return fmt.Sprintf("| `%s` | %s | `%s` | %s | %s | %s |\n", e.Msg, e.Level, LoggerOf(e.Msg), e.Fields, meaning,
		e.Action)
}
