package shrink

import (
	"encoding/json"
	"fmt"
	"os"

	"odradek/internal/base/input/jsonfile"
	"odradek/internal/base/input/textfile"
	"odradek/sim/scenario"
)

// Saved is a file of decisions: what `odradek sim --edit` takes.
type Saved struct {
	Seed    uint64        `json:"seed"`
	Profile string        `json:"profile"`
	Rate    string        `json:"rate"`
	Oracle  string        `json:"oracle,omitempty"` // that fires with them
	Edit    scenario.Edit `json:"decisions"`
}

// Write writes the file.
func (s *Saved) Write(path string) error {
	text, err := json.MarshalIndent(s, "", " ")
	if err != nil {
		return err
	}
	return os.WriteFile(path, append(text, '\n'), 0o644)
}

// fileLimit is the maximum size of a file of decisions, in bytes.
const fileLimit = 256 << 20

// Read reads one, which must be of the seed and profile.
func Read(path string, o *scenario.Options) (*scenario.Edit, error) {
	text, err := textfile.Read(path, fileLimit)
	if err != nil {
		return nil, err
	}
	var s Saved
	if _, err := jsonfile.Decode(text, &s, jsonfile.RejectUnknown); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if s.Seed != o.Seed || s.Profile != o.Profile.Name || s.Rate != o.Profile.Rate {
		return nil, fmt.Errorf(
			"%s was saved for a different simulation run; to replay it, use --seed %d --profile %s --rate %s",
			path, s.Seed, s.Profile, s.Rate)
	}
	if err := s.Edit.Check(o); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return &s.Edit, nil
}
