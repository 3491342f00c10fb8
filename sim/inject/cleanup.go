package inject

import (
	"errors"
	"strings"

	"odradek/disk/vfs"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// asAnotherProcess runs file operations that no injected disk fault interrupts.
func asAnotherProcess(n *cluster.Node, do func() error) {
	before := n.Disk.Before
	n.Disk.Before = nil
	if err := do(); err != nil {
		n.W.Fail(cluster.Crash, "tidied", err.Error())
	}
	n.Disk.Before = before
}

// runCleanupJob removes the *-delete directories of a node, which include its journals. The node
// notices that within a second, unless the power fails first.
func (w *Injector) runCleanupJob(b *cluster.Strike) (removed bool) {
	n := b.N
	asAnotherProcess(n, func() (err error) {
		for dir := range w.Opt.Dirs {
			root := n.Disk.Root(dir)
			names, _ := n.Disk.Names(strings.TrimSuffix(root, "/"))
			for _, name := range names {
				if strings.HasSuffix(name, "-delete") {
					w.Note(n.Name, "operator: a cleanup job removes "+root+name)
					removed, err = true, errors.Join(err, n.Disk.Unlink(root+name))
				}
			}
		}
		return err
	})
	if !removed {
		return false
	}
	w.later(b.Size, func() { w.poll(func() bool { return cluster.CheckOpenFiles(n) }) })
	if b.Half {
		w.later(Time(b.Small)*b.Size/40, func() { cutPower(n) })
	}
	return true
}

// removeSegment removes the active segment of a log. The node's periodic check follows at once, because
// the guarantees do not cover the records of a node that crashes before that check.
func (w *Injector) removeSegment(b *cluster.Strike) bool {
	n := b.N
	dirs := partitionDirs(n)
	if !n.Serving() || n.P.Ends() || cluster.AnyDirFailed(n) || len(dirs) == 0 {
		return false
	}
	dir := dirs[b.Small%len(dirs)]
	files := cluster.ActiveFiles(n, dir)
	if len(files) == 0 {
		return false
	}
	w.Note(n.Name, "operator: a cleanup job removes "+files[len(files)-1])
	asAnotherProcess(n, func() error {
		err := errors.Join(n.Disk.Unlink(files[len(files)-1]), n.Disk.Mount().SyncDir(dir))
		n.Disk.SetQuota(-1) // in production, the write that restores the segment waits until there is space
		cluster.CheckOpenFiles(n)
		return err
	})
	w.restartSoon(n, b)
	return true
}

// restartSoon restarts the current process of a node, as an operator does when a log directory is offline.
func (w *Injector) restartSoon(n *cluster.Node, b *cluster.Strike) {
	life, how := n.Life, scenario.Pick(b.RNG, scenario.ProcessCrash, scenario.CleanRestart)
	w.later(Second/4+b.Size, func() {
		if n.Life == life {
			n.Strike(how)
		}
	})
}

// RestoreJournals implements cluster.FaultHooks. It runs the command that the node has printed.
func (w *Injector) RestoreJournals(n *cluster.Node) {
	asAnotherProcess(n, func() (err error) {
		fs := n.Disk.Mount()
		for dir := range w.Opt.Dirs {
			root := n.Disk.Root(dir)
			if _, missing := n.Disk.Peek(root + oracle.JournalLink); missing != nil {
				continue
			}
			_ = fs.Mkdir(root + oracle.JournalFolder) // if it fails, so does the link
			linking := fs.HardLink(root+oracle.JournalLink, root+oracle.JournalFile)
			if !errors.Is(linking, vfs.ErrExist) {
				err = errors.Join(err, linking)
			}
		}
		return err
	})
	w.Note(n.Name, "operator: the journal is restored from its hard link")
}
