package settings

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strconv"

	"odradek/core/config"
	"odradek/node/recorder"
)

// Recorder returns what the keys recorder.* say, for a node whose first log directory is given.
func (s *Settings) Recorder(logDir string) (o recorder.Options, err error) {
	checked := func(name string) string {
		k, _ := config.Find(ProcessKeys, name)
		if refused := k.Check(s.Process(name)); refused != nil && err == nil {
			err = fmt.Errorf("%s: %w", s.Origin(name), refused)
		}
		return k.Read(s.Process(name))
	}
	o.MaxBytes, _ = strconv.ParseInt(checked("recorder.max.bytes"), 10, 64)
	o.StateBytes, _ = strconv.Atoi(checked("recorder.state.max.bytes"))
	o.Users = checked("recorder.users") == "true"
	if err == nil && o.MaxBytes > 0 && o.MaxBytes < recorder.LeastMaxBytes {
		err = fmt.Errorf("%s: recorder.max.bytes=%d is too small; set at least %d, or 0 to disable the flight recorder",
			s.Origin("recorder.max.bytes"), o.MaxBytes, recorder.LeastMaxBytes)
	}
	if whole, unknown := filepath.Abs(logDir); unknown == nil { // "." has no name to put an ending to
		logDir = whole
	}
	o.Dir = cmp.Or(checked("recorder.path"), logDir+".recording")
	return o, err
}
