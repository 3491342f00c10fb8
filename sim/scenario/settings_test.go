package scenario

import (
	"os"
	"path"
	"strings"
	"testing"

	"odradek/core/config"
)

// variedSettings returns the broker properties that some seed sets.
func variedSettings() map[string]bool {
	varied := map[string]bool{}
	for _, row := range profileTable() {
		for seed := uint64(0); seed < 200 && row.generate != nil; seed++ {
			for _, setting := range Draw(seed, Profile{Name: row.name, Rate: Usual}).Node {
				varied[setting.Key] = true
			}
		}
	}
	return varied
}

// A new broker property fails this test until seeds vary it, or the list explains why they do not.
func TestEverySettingIsVariedOrExplained(t *testing.T) {
	const list = "testdata/fixed-settings.txt"
	text, err := os.ReadFile(list)
	if err != nil {
		t.Fatal(err)
	}
	var patterns []string
	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, "#") {
			patterns = append(patterns, strings.Fields(line)...)
		}
	}
	varied, used := variedSettings(), map[string]bool{}
	for _, key := range config.NodeKeys {
		explained := varied[key.Name]
		for _, pattern := range patterns {
			if matches, _ := path.Match(pattern, key.Name); matches && !varied[key.Name] {
				explained, used[pattern] = true, true
			}
		}
		if !explained {
			t.Errorf("no seed sets %s: add it to optionalSettings, or give the reason in %s", key.Name, list)
		}
	}
	for _, pattern := range patterns {
		if !used[pattern] {
			t.Errorf("%s lists %s, which matches no fixed property", list, pattern)
		}
	}
}
