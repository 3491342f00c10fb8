package golden

import "testing"

func TestCellKeepsURLsInOnePiece(t *testing.T) {
	for text, want := range map[string]string{
		"Use s3://BUCKET/P?region=R&x=y, or file:///a/b.":  "Use `s3://BUCKET/P?region=R&x=y`, or `file:///a/b`.",
		"(such as http://collector:4318/v1/metrics)":       "(such as `http://collector:4318/v1/metrics`)",
		"PLAINTEXT://:9092,SSL://[::1]:9093; see log.dirs": "`PLAINTEXT://:9092,SSL://[::1]:9093`; see `log.dirs`",
		"an https:// URL, or `file:///x`":                  "an `https://` URL, or `file:///x`",
		"Set tier.url=s3://b/p.":                           "Set `tier.url=s3://b/p`.",
	} {
		if got := Cell(text); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
