package units

import "testing"

func TestRead(t *testing.T) {
	for _, c := range [][3]string{
		{"retention.ms", "7d", "604800000"}, {"retention.ms", "7 days", "604800000"}, {"retention.ms", "1.5h", "5400000"},
		{"retention.ms", "500ms", "500"}, {"retention.ms", "5m", "300000"}, {"retention.ms", "-1", "-1"},
		{"retention.ms", "604800000", "604800000"}, {"retention.ms", "1mb", "1mb"}, {"retention.ms", "soon", "soon"},
		{"segment.bytes", "1GiB", "1073741824"}, {"segment.bytes", "1 gb", "1073741824"}, {"segment.bytes", "512m", "536870912"},
		{"segment.bytes", "1.0001k", "1.0001k"}, {"segment.bytes", "99999999999999t", "99999999999999t"},
		{"cleanup.policy", "7d", "7d"}, {"retention.ms", "", ""},
	} {
		if got := Read(c[0], c[1]); got != c[2] {
			t.Errorf("%s=%s: %s, want %s", c[0], c[1], got, c[2])
		}
	}
}

func TestTell(t *testing.T) {
	for _, c := range [][3]string{
		{"retention.ms", "604800000", "7 days"}, {"retention.ms", "3600000", "1 hour"}, {"retention.ms", "999", ""},
		{"retention.ms", "-1", ""}, {"retention.ms", "9223372036854775807", ""}, {"retention.ms", "5400000", "1.5 hours"},
		{"segment.bytes", "1073741824", "1 GiB"}, {"max.message.bytes", "1048588", "1 MiB"}, {"cleanup.policy", "delete", ""},
		{"min.insync.replicas", "2000", ""},
	} {
		if got := Format(c[0], c[1]); got != c[2] {
			t.Errorf("%s=%s: %q, want %q", c[0], c[1], got, c[2])
		}
	}
}
