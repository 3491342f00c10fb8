package trouble

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

// TestDirectory checks the free space thresholds and their urgency.
func TestDirectory(t *testing.T) {
	for _, c := range []struct {
		dir  Directory
		want string
	}{
		{Directory{Free: 500 << 20, Total: 1 << 30}, ""},
		{Directory{Free: -1}, ""},
		{Directory{Free: 100 << 20, Total: 1 << 30},
			"watch: the disk of broker 2 is filling up: in /d, 100 MiB of 1.0 GiB are free (90 % used) → " + FullDisk},
		{Directory{Free: 20 << 20, Total: 1 << 30},
			"now: broker 2 rejects large batches: /d is nearly full, 20 MiB of 1.0 GiB are free (98 % used) → " +
				FullDisk},
		{Directory{Free: 20 << 20, Full: true}, "now: broker 2 rejects writes: /d is full, 20 MiB are free → " +
			FullDisk},
		{Directory{Free: 500 << 20, Total: 1 << 30, Full: true}, ""}, // Another directory is full.
		{Directory{Free: 7 << 20}, "now: broker 2 rejects writes: /d is full, 7.0 MiB are free → " + FullDisk},
		{Directory{Failed: "an I/O error"}, "now: broker 2 cannot use /d: an I/O error → " + LostDisk},
	} {
		c.dir.Broker, c.dir.Path = 2, "/d"
		got := ""
		if trouble, ok := c.dir.Trouble(); ok {
			got = trouble.Urgency.String() + ": " + trouble.Line()
		}
		if got != c.want {
			t.Errorf("%+v: %s\nwant %s", c.dir, got, c.want)
		}
	}
}

// TestCertificate checks that an expiring certificate is a notice, and an expired one is critical.
func TestCertificate(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for days, want := range map[int]string{30: "",
		13: "watch: the certificate of listener SSL expires at 2026-01-14T00:00:00Z",
		-1: "now: the certificate of listener SSL expired at 2025-12-31T00:00:00Z; " +
			"clients reject the connection"} { // any order
		got := ""
		if trouble, ok := Certificate(1, "SSL", now.AddDate(0, 0, days), now); ok {
			got = trouble.Urgency.String() + ": " + trouble.Sentence()
		}
		if got != want {
			t.Errorf("%d days: %q, want %q", days, got, want)
		}
	}
}

// TestAlertThresholds checks that the alerts and the manual use the same thresholds as the commands.
func TestAlertThresholds(t *testing.T) {
	const job = `{job=~"odradek.*"}`
	for page, wanted := range map[string][]string{
		"internal/packages/files/chart/files/alerts.yml": {
			fmt.Sprintf("odradek_storage_disk_free_bytes%s < %d * 1024 * 1024\n", job, lowFreeBytes>>20),
			fmt.Sprintf("/ odradek_storage_disk_total_bytes%s < %.1f\n", job, 1-nearlyFullPercent/100.0),
			fmt.Sprintf("odradek_tls_certificate_expires_timestamp_seconds%s - time() < %d * 86400\n", job,
				expiryWarning/(24*time.Hour)),
		},
		RecoveryPage: {
			fmt.Sprintf("is full when it has less than %d MiB free", minFreeBytes>>20),
			fmt.Sprintf("resumes at %d MiB of free space", lowFreeBytes>>20),
		},
	} {
		text := readPage(t, page)
		for _, want := range wanted {
			if !strings.Contains(text, want) {
				t.Errorf("%s lacks %q", page, want)
			}
		}
	}
}

// TestSections checks that each section that a problem refers to is a heading of the recovery page.
func TestSections(t *testing.T) {
	text := strings.ToLower(readPage(t, RecoveryPage))
	for _, section := range []string{LostNode, LostMajority, LostDisk, FullDisk, NoInodes, Restore, Voters} {
		heading := strings.ReplaceAll(strings.TrimPrefix(section, RecoveryPage+"#"), "-", " ")
		if !strings.Contains(text, "\n## "+heading+"\n") {
			t.Errorf("%s: no such heading", section)
		}
	}
}

func readPage(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile("../../../" + page)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
