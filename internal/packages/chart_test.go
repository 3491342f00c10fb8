package main

import (
	"io/fs"
	"strings"
	"testing"
	"text/template"
)

// TestChartNotes renders the notes of the packaged chart, and checks that the client settings match the values.
// The notes use no Helm functions, so the test does not need Helm.
func TestChartNotes(t *testing.T) {
	chart, err := (&release{version: "1.2.3"}).chart()
	if err != nil {
		t.Fatal(err)
	}
	text, err := fs.ReadFile(unpack(t, chart, "tar", "-xzf", "package"), "odradek/templates/NOTES.txt")
	if err != nil {
		t.Fatal(err)
	}
	notes := template.Must(template.New("notes").Option("missingkey=error").Parse(string(text)))
	for _, c := range []struct{ tls, users, want, unwanted string }{
		{"", "", "kubectl exec -n shop play-0 -- odradek cluster health", "security.protocol"},
		{"certificate", "", "security.protocol=SSL", "kubectl exec"},
		{"certificate", "users", "security.protocol=SASL_SSL", "security.protocol=SSL"},
	} {
		var out strings.Builder
		if err := notes.Execute(&out, map[string]any{
			"Release": map[string]string{"Name": "play", "Namespace": "shop"},
			"Values": map[string]map[string]string{
				"tls":   {"secret": c.tls, "truststore": "ca.crt"},
				"users": {"secret": c.users, "administrator": "admin"},
			},
		}); err != nil {
			t.Fatal(err)
		}
		got := out.String()
		if !strings.Contains(got, "bootstrap.servers=play.shop.svc:9092") || !strings.Contains(got, c.want) ||
			strings.Contains(got, c.unwanted) {
			t.Errorf("%+v: the notes have the wrong client settings:\n%s", c, got)
		}
		if warns := strings.Contains(got, "authentication is disabled"); warns != (c.users == "") {
			t.Errorf("%+v: the notes must warn if and only if authentication is disabled:\n%s", c, got)
		}
	}
}
