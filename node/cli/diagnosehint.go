package cli

import (
	"errors"
	"fmt"
	"net"

	"odradek/core/config"
	"odradek/internal/base/input/shell"
	"odradek/node/runtime/trouble"
)

// suggestDiagnosis adds the command that examines this node to an error that stops it.
func (f *serveFlags) suggestDiagnosis(err error, cfg *config.Node) error {
	if _, ofListener := errors.AsType[*net.OpError](err); err == nil || ofListener {
		return err
	}
	paths := cfg.Directories()
	if f.config != "" && len(f.set) == 0 && cfg.LogDirs[0] != f.data { // the file describes the whole node
		paths = []string{f.config}
	}
	return fmt.Errorf("%w; to examine the node's data, run: %s %s", err, trouble.DiagnoseCommand, shell.Join(paths...))
}
