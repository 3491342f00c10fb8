package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"

	"odradek/core/config"
	"odradek/internal/base/input/shell"
	"odradek/internal/base/trouble"
)

// suggestDiagnosis adds the command that examines this node to an error that stops it.
func (f *serveFlags) suggestDiagnosis(err error, cfg *config.Node) error {
	if _, ofListener := errors.AsType[*net.OpError](err); err == nil || ofListener {
		return err
	}
	if errors.Is(err, fs.ErrPermission) && os.Getuid() > 0 {
		return fmt.Errorf("%w; the node runs as user %d, so give that user access, for example with chown", err,
			os.Getuid())
	}
	paths := cfg.Directories()
	if f.config != "" && len(f.set) == 0 && cfg.LogDirs[0] != f.data { // the file describes the whole node
		paths = []string{f.config}
	}
	return fmt.Errorf("%w; to examine the node's data, run: %s %s", err, trouble.DiagnoseCommand, shell.Join(paths...))
}
