package runtime

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/logdir"
)

// Validate returns the reasons for which Start would reject the options. It locks and changes nothing, so you can
// call it while another process uses the directories.
func Validate(o Options) []error {
	n, err := newNode(o)
	if err != nil {
		return []error{err}
	}
	n.dryRun = true
	_, errs := n.validate(o)
	return errs
}

// entriesOf returns the configuration with its passwords.
func entriesOf(o Options) []config.Entry {
	given := make([]config.Entry, len(o.Config))
	for i, kv := range o.Config {
		given[i] = config.Entry{Key: kv.Key, Value: kv.Value}
	}
	return given
}

// validate reads the files that the configuration names and identifies the log directories. Put every check here that
// needs no change to a directory, so that Validate reports it too.
func (n *Node) validate(o Options) (*contract.Boot, []error) {
	given := entriesOf(o)
	errSecurity := n.guard.read(n.cfg, given, n.log)
	errSecurity = cmp.Or(n.checkStaticListeners(o.FS), errSecurity, n.dynamic.init(n, given))
	var errHosts error
	n.perIP, errHosts = resolve(n.cfg.PerIP)
	boot, errDirs := n.identifyDirs(o, config.Hide(given))
	errs := []error{errSecurity, errHosts, n.configureTier(), errDirs}
	return boot, slices.DeleteFunc(errs, func(err error) bool { return err == nil })
}

// checkDirSet rejects a set of log directories that are valid individually but not in combination.
func (n *Node) checkDirSet() error {
	if n.cfg.Broker && len(n.dirs) == 1 && n.cfg.MetadataOnly(n.dirs[0].path) {
		return fmt.Errorf("no directory in log.dirs is usable (%s); repair one of them or add another",
			strings.Join(n.absent, ", "))
	}
	var formatted []contract.Dir
	for _, d := range n.dirs {
		if !d.props.DirectoryID.IsZero() {
			formatted = append(formatted, contract.Dir{ID: d.props.DirectoryID, Path: d.path})
		}
	}
	return logdir.CheckDirectories(formatted)
}

// ExplainBind adds the fix to an error from binding a listener's address.
func ExplainBind(err error) error { return unbound(err) }
