package awskeys

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"odradek/internal/base/input/textfile"
)

const maxFileBytes = 1 << 20

// profile holds the settings of one section, by their names in lower case.
type profile map[string]string

func (p profile) hasKeys() bool {
	return p["aws_access_key_id"] != "" && p["aws_secret_access_key"] != ""
}

// unsupported returns the setting with which AWS's libraries would run a program or use single sign-on, or "".
func (p profile) unsupported() string {
	for _, name := range []string{"credential_process", "sso_session", "sso_start_url"} {
		if p[name] != "" {
			return name
		}
	}
	return ""
}

// SharedFile returns the path of the credentials file that AWS's libraries use, or "".
func SharedFile(getenv func(string) string) string {
	return cmp.Or(getenv("AWS_SHARED_CREDENTIALS_FILE"), inHome(getenv, "credentials"))
}

func inHome(getenv func(string) string, name string) string {
	if home := cmp.Or(getenv("HOME"), getenv("USERPROFILE")); home != "" {
		return filepath.Join(home, ".aws", name)
	}
	return ""
}

func selectedProfile(getenv func(string) string) string {
	return cmp.Or(getenv("AWS_PROFILE"), getenv("AWS_DEFAULT_PROFILE"))
}

// readProfiles reads a credentials file. The shared credentials file is merged with the shared config file, which is
// where roles are usually defined. Either of those two may be missing.
func readProfiles(getenv func(string) string, path string) (map[string]profile, error) {
	profiles := map[string]profile{}
	if config := cmp.Or(getenv("AWS_CONFIG_FILE"), inHome(getenv, "config")); path == SharedFile(getenv) {
		text, err := textfile.ReadUnchecked(config, maxFileBytes)
		if err != nil && config != "" && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		if err := parseProfiles(profiles, text, "profile "); err != nil {
			return nil, fmt.Errorf("%s: %w", config, err)
		}
	}
	text, err := textfile.ReadUnchecked(path, maxFileBytes)
	if err != nil && (len(profiles) == 0 || !errors.Is(err, fs.ErrNotExist)) {
		return nil, err
	}
	if err := parseProfiles(profiles, text, ""); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return profiles, nil
}

// parseProfiles adds the sections whose names have a prefix, and the section default.
func parseProfiles(profiles map[string]profile, text, prefix string) error {
	section := profile{}
	for i, line := range strings.Split(text, "\n") {
		for _, comment := range []string{" #", " ;", "\t#", "\t;"} {
			line, _, _ = strings.Cut(line, comment)
		}
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' || line[0] == ';' {
			continue
		}
		if err := textfile.Check(line, i+1); err != nil {
			return err
		}
		if header, ok := strings.CutPrefix(line, "["); ok {
			header, _, _ = strings.Cut(header, "]")
			name, ok := strings.CutPrefix(strings.TrimSpace(header), prefix)
			section = profile{}
			if name = strings.TrimSpace(name); ok || name == "default" {
				if profiles[name] == nil {
					profiles[name] = section
				}
				section = profiles[name]
			}
		} else if i := strings.IndexAny(line, "=:"); i > 0 {
			value := strings.TrimSpace(line[i+1:])
			if last := len(value) - 1; last > 0 && value[0] == value[last] && (value[0] == '"' || value[0] == '\'') {
				value = value[1:last]
			}
			section[strings.ToLower(strings.TrimSpace(line[:i]))] = value
		}
	}
	return nil
}

// usesProfile reports whether AWS's libraries would take their keys from a profile, or fail because of one.
func usesProfile(getenv func(string) string, path string) bool {
	profiles, err := readProfiles(getenv, path)
	p := profiles["default"]
	return selectedProfile(getenv) != "" || err != nil && !errors.Is(err, fs.ErrNotExist) ||
		p["aws_access_key_id"]+p["role_arn"]+p.unsupported() != ""
}
