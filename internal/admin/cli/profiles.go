package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"odradek/core/config"
	"odradek/internal/base/input/jsonfile"
	"odradek/internal/base/input/textfile"
)

// profile is a named cluster connection. Credentials stay in its client.properties file, and are never stored here.
type profile struct {
	Bootstrap string `json:"bootstrap,omitempty"`
	Config    string `json:"config,omitempty"`   // the path of a client.properties
	Registry  string `json:"registry,omitempty"` // the URL of a schema registry
}

// profiles is the content of the profiles file.
type profiles struct {
	Current  string             `json:"current"` // used if the command line names no cluster; may be empty
	Profiles map[string]profile `json:"profiles"`
}

var profileName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)
})

// profilesMax is the size limit of the profiles file.
const profilesMax = 1 << 20

// profilesPath returns the path of the user's profiles file.
func profilesPath() (string, error) {
	dir, err := os.UserConfigDir()
	return filepath.Join(dir, "odradek", "profiles.json"), err
}

// readProfiles reads the profiles file. A missing file counts as empty.
func readProfiles() (*profiles, error) {
	out := &profiles{Profiles: map[string]profile{}}
	path, err := profilesPath()
	if err != nil { // for example in a container without a home directory
		return out, nil
	}
	if err := out.read(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("cannot read the profiles file: %w; correct or delete the file", err)
	}
	return out, nil
}

func (p *profiles) read(path string) error {
	text, err := textfile.Read(path, profilesMax)
	if err != nil {
		return err
	}
	root, err := jsonfile.Decode(text, p, jsonfile.IgnoreUnknown)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	for _, entry := range root.Member("profiles").Children {
		// Without this check, a command would connect to the default address.
		if e := p.Profiles[entry.Name]; e.Bootstrap+e.Config == "" {
			return fmt.Errorf("%s: %w", path,
				entry.Errorf(`profile %s needs the field "bootstrap" or "config"`, entry.Name))
		}
	}
	return nil
}

// write replaces the file atomically.
func (p *profiles) write() error {
	path, err := profilesPath()
	if err != nil {
		return fmt.Errorf("cannot find a configuration directory for the profiles file: %w", err)
	}
	text, err := json.MarshalIndent(p, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	temp := path + ".tmp"
	if err := os.WriteFile(temp, append(text, '\n'), 0o600); err != nil {
		return err
	}
	return os.Rename(temp, path)
}

func (p *profiles) names() []string { return slices.Sorted(maps.Keys(p.Profiles)) }

// find returns a profile by its name.
func (p *profiles) find(name string) (profile, error) {
	if found, ok := p.Profiles[name]; ok {
		return found, nil
	}
	if len(p.Profiles) == 0 {
		return profile{},
			usagef("profile %s does not exist: create it with odradek profile add %s --bootstrap HOST:PORT", name, name)
	}
	if near := config.Near(name, p.names()); near != "" {
		return profile{}, usagef("profile %s does not exist: did you mean %s?", name, near)
	}
	return profile{}, usagef("profile %s does not exist: expected one of %s", name, strings.Join(p.names(), ", "))
}

// selectedProfile returns the profile given by --profile, or the current profile if nothing else identifies a cluster.
// file reports whether a client.properties file was given. name is empty if no profile applies.
func (f *common) selectedProfile(cmd *cobra.Command, file bool) (name string, p profile, err error) {
	given := cmd.Flags().Changed("bootstrap") || file
	if f.profile != "" && given {
		return "", p, usagef("--profile cannot be combined with --bootstrap or --config")
	}
	if f.profile == "" && (given || os.Getenv(bootstrapVariable) != "") {
		return "", p, nil
	}
	list, err := readProfiles()
	if err != nil {
		return "", p, err
	}
	if name = cmp.Or(f.profile, list.Current); name == "" {
		return "", p, nil
	}
	if p, err = list.find(name); err != nil && f.profile == "" {
		path, _ := profilesPath()
		err = fmt.Errorf(`%s: field "current": %w`, path, err)
	}
	return name, p, err
}
