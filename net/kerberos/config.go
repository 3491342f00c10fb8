// Package kerberos implements SASL/GSSAPI (RFC 4752) for brokers and clients, with AES keys and no security layer.
// Start reading at Acceptor for brokers, and at Initiator for clients.
//
// See design record 66.
package kerberos

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/iana/etypeID"

	"odradek/internal/base/input/textfile"
)

const (
	maxFileBytes   = 16 << 20 // maximum size of a krb5.conf, a keytab or a ticket cache
	maxConfigFiles = 1000
	systemConfig   = "/etc/krb5.conf"
)

// profile is the parsed content of krb5.conf. The library's parser is not used because it ignores include directives,
// which Red Hat's default file contains.
type profile struct {
	values map[string][]string // by section, subsection and name, separated by spaces
	files  int
}

// loadProfile reads the file that KAFKA_OPTS or KRB5_CONFIG names, or else the system's file if it exists.
func loadProfile() (*profile, error) {
	paths := filepath.SplitList(os.Getenv("KRB5_CONFIG"))
	option := regexp.MustCompile(`-Djava\.security\.krb5\.conf=(?:"([^"]+)"|'([^']+)'|([^\s"']+))`)
	for _, match := range option.FindAllStringSubmatch(os.Getenv("KAFKA_OPTS"), -1) {
		paths = []string{strings.Join(match[1:], "")}
	}
	if _, err := os.Stat(systemConfig); len(paths) == 0 && err == nil {
		paths = []string{systemConfig}
	}
	p := &profile{values: map[string][]string{}}
	for _, path := range paths {
		if err := p.read(path); err != nil {
			return nil, fmt.Errorf("cannot read the Kerberos configuration (see KRB5_CONFIG): %w", err)
		}
	}
	return p, nil
}

func (p *profile) read(path string) error {
	if p.files++; p.files > maxConfigFiles {
		return fmt.Errorf("%s: more than %d files are included: check for a cycle", path, maxConfigFiles)
	}
	text, err := textfile.ReadUnchecked(path, maxFileBytes)
	if err != nil {
		return err
	}
	for i, line := range strings.Split(text, "\n") {
		if err := textfile.Check(line, i+1); err != nil && !isComment(strings.TrimSpace(line)) {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	return p.parse(text, p.include)
}

func isComment(line string) bool { return line == "" || line[0] == '#' || line[0] == ';' }

func (p *profile) include(path string, directory bool) error {
	if !directory {
		return p.read(path)
	}
	entries, err := os.ReadDir(path)
	for _, e := range entries { // editors' and package managers' backups are not included
		name := e.Name()
		wanted := !strings.ContainsAny(name, ".~#") || name[0] != '.' && strings.HasSuffix(name, ".conf")
		if wanted && !e.IsDir() && err == nil {
			err = p.read(filepath.Join(path, name))
		}
	}
	return err
}

func (p *profile) parse(text string, include func(path string, directory bool) error) error {
	var scope []string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		word, path, _ := strings.Cut(strings.Replace(line, "\t", " ", 1), " ")
		name, value, assigns := strings.Cut(line, "=")
		name, value = strings.TrimSpace(name), strings.Trim(strings.TrimSpace(value), `"`)
		switch {
		case isComment(line):
		case word == "include" || word == "includedir":
			if err := include(strings.TrimSpace(path), word == "includedir"); err != nil {
				return err
			}
		case line[0] == '[':
			section, _, _ := strings.Cut(line[1:], "]")
			scope = []string{section}
		case line[0] == '}' && len(scope) > 1:
			scope = scope[:len(scope)-1]
		case assigns && value == "{":
			scope = append(scope, name)
		case assigns && len(scope) <= 2:
			key := strings.Join(scope, " ") + " " + name
			p.values[key] = append(p.values[key], value)
		}
	}
	return nil
}

// get returns the first value of a setting, or "".
func (p *profile) get(key string) string { return cmp.Or(p.values[key]...) }

func (p *profile) defaultRealm() string { return p.get("libdefaults default_realm") }

// enabled reads a flag that is true by default.
func (p *profile) enabled(name string) bool {
	return !slices.Contains([]string{"false", "no", "n", "off", "0"}, strings.ToLower(p.get("libdefaults "+name)))
}

func (p *profile) clockSkew() time.Duration {
	if seconds, err := strconv.ParseUint(p.get("libdefaults clockskew"), 10, 20); err == nil {
		return time.Duration(seconds) * time.Second
	}
	return 5 * time.Minute
}

// sessionKeyTypes returns the encryption types to request from a KDC: the AES types that the
// configuration names, or else all of them. Some KDCs reject a request with a type they do not know.
func (p *profile) sessionKeyTypes() (ids []int32) {
	names := cmp.Or(p.get("libdefaults default_tgs_enctypes"), p.get("libdefaults permitted_enctypes"))
	for name := range strings.FieldsSeq(strings.ReplaceAll(strings.ToLower(names), ",", " ")) {
		// The name selects a family of types.
		if slices.Contains([]string{"default", "aes", "aes-sha1", "aes-sha2"}, name) {
			return aesTypes
		}
		if id := etypeID.ETypesByName[name]; slices.Contains(aesTypes, id) {
			ids = append(ids, id)
		}
	}
	if ids == nil {
		return aesTypes
	}
	return ids
}

// realmOf returns the realm of a host according to [domain_realm], or "".
func (p *profile) realmOf(host string) (realm string) {
	for realm == "" && host != "" {
		_, domain, _ := strings.Cut(host, ".")
		realm, host = cmp.Or(p.get("domain_realm "+host), p.get("domain_realm ."+domain)), domain
	}
	return realm
}

// kdcs returns the addresses of each realm's KDCs.
func (p *profile) kdcs() map[string][]string {
	out := map[string][]string{}
	for key, hosts := range p.values { // any order: the result is a map
		if path := strings.Split(key, " "); len(path) == 3 && path[0] == "realms" && path[2] == "kdc" {
			for _, host := range hosts {
				if _, _, err := net.SplitHostPort(host); err != nil {
					host = net.JoinHostPort(strings.Trim(host, "[]"), "88")
				}
				out[path[1]] = append(out[path[1]], host)
			}
		}
	}
	return out
}
