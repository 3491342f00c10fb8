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
	"odradek/internal/input/jsonfile"
	"odradek/internal/input/textfile"
)

// profile is a cluster that has a name. Logins are in its client.properties, never here.
type profile struct {
	Bootstrap string `json:"bootstrap,omitempty"`
	Config    string `json:"config,omitempty"`   // the path of a client.properties
	Registry  string `json:"registry,omitempty"` // the URL of a schema registry
}

// profiles is the file of named clusters.
type profiles struct {
	Current  string             `json:"current"` // used where a command line names no cluster; empty: none is
	Profiles map[string]profile `json:"profiles"`
}

var profileName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)
})

// profilesMax bounds the file.
const profilesMax = 1 << 20

// profilesPath is where the named clusters of a user stand.
func profilesPath() (string, error) {
	dir, err := os.UserConfigDir()
	return filepath.Join(dir, "odradek", "profiles.json"), err
}

// readProfiles reads the file; without one there are no names.
func readProfiles() (*profiles, error) {
	out := &profiles{Profiles: map[string]profile{}}
	path, err := profilesPath()
	if err != nil { // as in a container without a home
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
		if e := p.Profiles[entry.Name]; e.Bootstrap+e.Config == "" { // A command would connect to the default address.
			return fmt.Errorf("%s: %w", path,
				entry.Errorf(`profile %s needs the field "bootstrap" or "config"`, entry.Name))
		}
	}
	return nil
}

// write replaces the file in one step.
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
	aside := path + ".tmp"
	if err := os.WriteFile(aside, append(text, '\n'), 0o600); err != nil {
		return err
	}
	return os.Rename(aside, path)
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

// named is the profile that a command line means: the one of --profile, or, where nothing else names a
// cluster, the one that is used. file says that a client.properties is given; name is empty if it means none.
func (f *common) named(cmd *cobra.Command, file bool) (name string, p profile, err error) {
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
