package textfile

import (
	"cmp"
	"net/url"
	"regexp"
	"strings"
)

var drive = regexp.MustCompile(`^/?[A-Za-z]:([/\\]|$)`)

// PathOfURL returns the path that a file: URL names on an operating system (RFC 8089, appendix E).
func PathOfURL(u *url.URL, goos string) string {
	path := cmp.Or(u.Path, u.Opaque)
	switch {
	case goos != "windows":
		return path
	case drive.MatchString(u.Host): // file://C:/path
		return u.Host + path
	case u.Host != "" && !strings.EqualFold(u.Host, "localhost"): // a UNC path
		return "//" + u.Host + path
	case drive.MatchString(path):
		return strings.TrimPrefix(path, "/")
	}
	return path
}
