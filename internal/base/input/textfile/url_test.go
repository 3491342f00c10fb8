package textfile

import (
	"net/url"
	"testing"
)

func TestPathOfURL(t *testing.T) {
	for _, c := range []struct{ goos, url, want string }{
		{"linux", "file:/run/token", "/run/token"},
		{"linux", "file:///run/my%20token", "/run/my token"},
		{"linux", "file://localhost/run/token", "/run/token"},
		{"linux", "file:token", "token"},
		{"linux", "file:///C:/token", "/C:/token"},
		{"windows", "file:///C:/Program%20Files/token", "C:/Program Files/token"},
		{"windows", `file:///c:\dir\token`, `c:\dir\token`},
		{"windows", "file:/C:/token", "C:/token"},
		{"windows", "file:C:/token", "C:/token"},
		{"windows", "file://C:/token", "C:/token"},
		{"windows", "file://localhost/C:/token", "C:/token"},
		{"windows", "file://server/share/token", "//server/share/token"},
		{"windows", "file:////server/share/token", "//server/share/token"},
	} {
		u, err := url.Parse(c.url)
		if err != nil {
			t.Fatal(err)
		}
		if got := PathOfURL(u, c.goos); got != c.want {
			t.Errorf("%s on %s: got %q, want %q", c.url, c.goos, got, c.want)
		}
	}
}
