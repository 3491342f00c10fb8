package runtime

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/segment/formats"
	"odradek/disk/store"
	"odradek/disk/vfs"
)

// logDir is one log directory. The core knows it by its place among those that stand.
type logDir struct {
	fs    vfs.FS
	path  string
	lock  vfs.File
	props formats.Properties // ClusterID is empty if it is new
	dir   contract.Dir
}

// wrong says of which directory an error is.
func (d *logDir) wrong(err error) error { return fmt.Errorf("log directory %s: %w", d.path, err) }

// identifyDirs locks the directories and identifies them: first those that say whose they are, so that a new one joins
// their cluster.
func (n *Node) identifyDirs(o Options, entries []config.Entry) (*contract.Boot, error) {
	boot := &contract.Boot{NodeID: n.cfg.NodeID, Incarnation: newUUID(), Users: o.Users, Delegation: n.cfg.Delegation}
	n.defersCreation = o.DefersCreation
	n.schemas, boot.ValidatesSchemas = o.Schemas, o.Schemas != nil
	boot.ComparesClocks = !o.Surroundings.TrustsClock
	// Eviction keeps idle producers within their share. Active ones may exceed it, because they would wait forever.
	boot.ProducerBytes, boot.CompactionBytes = 2*n.budget.Producers, n.budget.Compaction
	boot.GroupBytes = n.budget.Groups
	for _, e := range entries {
		boot.Config = append(boot.Config, contract.KeyValue{Key: e.Key, Value: e.Value})
	}
	if _, err := rand.Read(boot.Seed[:]); err != nil {
		return nil, err
	}
	for i, fs := range o.FS {
		n.dirs = append(n.dirs, &logDir{fs: fs, path: o.Paths[i]})
	}
	configured := n.cfg.Directories()
	for _, path := range configured { // whoever opened them has left out those that cannot be reached
		if len(o.Paths) < len(configured) && !slices.Contains(o.Paths, path) {
			n.absent = append(n.absent, path)
		}
	}
	if err := n.eachDir(func(d *logDir) error { return n.identify(d, boot, o.ClusterID) }); err != nil {
		return nil, err
	}
	if err := n.eachDir(n.checkLayout); err != nil {
		return nil, err
	}
	if err := n.planQuorum(&o.Quorum, entries, boot); err != nil {
		return nil, err
	}
	if err := n.nameCluster(boot, o.ClusterID); err != nil {
		return nil, err
	}
	return boot, n.checkDirSet()
}

// claimDirs formats the directories that are new, and prepares all of them for recovery.
func (n *Node) claimDirs(given *Quorum, boot *contract.Boot, firstStart bool) error {
	isNew := !slices.ContainsFunc(n.dirs, func(d *logDir) bool { return d.props.ClusterID != "" })
	if err := n.eachDir(func(d *logDir) error { return n.claim(d, boot, given) }); err != nil {
		return err
	}
	if err := n.limitConsent(given); err != nil {
		return n.dirs[0].wrong(err)
	}
	if err := n.resolveConflict(given, boot); err != nil {
		return n.dirs[0].wrong(err)
	}
	if isNew {
		n.tellNew(boot, firstStart)
	}
	return nil
}

// nameCluster settles whose the directories are: those that say it count before what is given.
func (n *Node) nameCluster(boot *contract.Boot, given string) error {
	switch {
	case boot.ClusterID == "" && given != "":
		if err := checkClusterID(given); err != nil {
			return err
		}
		boot.ClusterID = given
	case boot.ClusterID == "" && !n.startsCluster(boot):
		return fmt.Errorf("the log directories are empty and no cluster ID is set; give all nodes of the cluster the "+
			"same CLUSTER_ID or --cluster-id, such as %s, or format the directories with kafka-storage format",
			newUUID())
	case boot.ClusterID == "":
		boot.ClusterID = newUUID().String()
	case given != "" && given != boot.ClusterID:
		return fmt.Errorf("the log directories belong to the cluster %s, but CLUSTER_ID or --cluster-id is %s; "+
			"correct or remove that setting, or point log.dirs to the data of the other cluster", boot.ClusterID, given)
	}
	return nil
}

// clusterIDMax is far above what anybody calls a cluster: it goes into many requests between nodes.
const clusterIDMax = 255

// checkClusterID takes any name, as kafka-storage format does, that Kafka reads from
// meta.properties as it was written.
func checkClusterID(id string) error {
	if len(id) > clusterIDMax {
		return fmt.Errorf("CLUSTER_ID has %d characters, but the maximum is %d", len(id), clusterIDMax)
	}
	if i := strings.IndexFunc(id, func(r rune) bool { return r < ' ' || r > '~' }); i >= 0 {
		return fmt.Errorf("CLUSTER_ID %q contains a character that is not printable ASCII at byte %d; remove the "+
			"character, or generate an ID with kafka-storage random-uuid", id, i)
	}
	return nil
}

// tellNew logs that the directories were empty. Unless that was expected, it is a warning, because a disk may be
// missing.
func (n *Node) tellNew(boot *contract.Boot, expected bool) {
	var paths []string
	for _, d := range n.dirs {
		paths = append(paths, d.path)
	}
	what := "a new cluster begins: the log directories were empty"
	if !n.startsCluster(boot) {
		what = "this node begins anew, as one of a new cluster or for a lost one: its log directories were empty"
	}
	if expected {
		n.log.Info(what, "cluster", boot.ClusterID, "directories", strings.Join(paths, ","))
		return
	}
	n.log.Warn(what, "cluster", boot.ClusterID, "directories", strings.Join(paths, ","), "hint",
		"if you expected existing data, stop this node and check that the data disk is mounted and that log.dirs "+
			"points to it")
}

// eachDir does a part of opening with each directory. One whose file system fails is given up while the others serve, but for the first, which holds the
// metadata log; anything else is a mistake, and ends the start.
func (n *Node) eachDir(part func(*logDir) error) error {
	stand := make([]*logDir, 0, len(n.dirs))
	for i, d := range n.dirs {
		err := part(d)
		switch {
		case err == nil:
			stand = append(stand, d)
		case i == 0 || !broken(err):
			return d.wrong(err)
		default:
			n.giveUp(d, err)
		}
	}
	n.dirs = stand
	return nil
}

// broken reports whether an error is the file system's: a missing disk, a right that is missing, an input/output error.
func broken(err error) bool {
	return errors.Is(err, vfs.ErrIO) || errors.Is(err, vfs.ErrNoSpace) || errors.Is(err, vfs.ErrNotExist) ||
		errors.Is(err, errUnmounted)
}

func (n *Node) giveUp(d *logDir, err error) {
	n.absent = append(n.absent, d.path)
	n.log.Error("log directory given up: its partitions are offline until the node is started with it", "path", d.path, "reason", err.Error())
	if d.lock != nil {
		_ = d.lock.Close() // nothing of it is used
		d.lock = nil
	}
}

// identify locks a directory and reads its meta.properties; nothing is set if it has none yet.
func (n *Node) identify(d *logDir, boot *contract.Boot, givenCluster string) (err error) {
	dir := segment.OpenDir(d.fs, 0)
	if _, err := dir.ReadProperties(); errors.Is(err, vfs.ErrNotExist) { // before anything is written there
		if err := checkMounted(d.path); err != nil {
			return err
		}
	}
	if !n.dryRun {
		d.lock, err = dir.Lock()
	}
	if errors.Is(err, vfs.ErrLocked) {
		d.lock = nil
		return errors.New("the directory is in use by another process or is listed twice; stop that process, or " +
			"choose another directory with --data or log.dirs")
	} else if err != nil {
		d.lock = nil
		return err
	}
	if err := dir.CheckFormat(); err != nil {
		return err // before anything is changed
	}
	p, err := dir.Identity(n.cfg.NodeID, cmp.Or(boot.ClusterID, givenCluster))
	if errors.Is(err, vfs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = p.Belongs(n.cfg.NodeID, boot.ClusterID)
	}
	if err != nil {
		return err
	}
	boot.ClusterID, d.props = p.ClusterID, p
	return nil
}

// checkLayout rejects a directory that holds logs which metadata.log.dir puts elsewhere. Without
// that key it only warns: earlier releases ran with the metadata log in any directory.
func (n *Node) checkLayout(d *logDir) error {
	role := segment.Role{Metadata: d == n.dirs[0], Partitions: !n.cfg.MetadataOnly(d.path)}
	err := segment.CheckLayout(d.fs, role, n.dirs[0].path)
	if err == nil || broken(err) || n.cfg.MetadataLogDir != "" {
		return err
	}
	n.log.Warn("the metadata log is not in the first of log.dirs, and Apache Kafka cannot open this layout",
		"path", filepath.Join(d.path, contract.SnapshotFolder), "hint", "stop the node, move all files there except "+
			"quorum-state to "+filepath.Join(n.dirs[0].path, contract.SnapshotFolder)+", and remove the directory")
	return nil
}

// claim makes a directory the node's own, and takes the clean mark away before anything is written.
func (n *Node) claim(d *logDir, boot *contract.Boot, given *Quorum) (err error) {
	dir := segment.OpenDir(d.fs, 0)
	if d.props.ClusterID == "" || d.props.DirectoryID.IsZero() {
		id := newUUID()
		if d == n.dirs[0] && d.props.ClusterID == "" {
			if id, err = n.formatQuorum(dir, given); err != nil {
				return err
			}
		}
		d.props = formats.Properties{ClusterID: boot.ClusterID, NodeID: n.cfg.NodeID, DirectoryID: id}
		if err := dir.WriteProperties(d.props); err != nil {
			return err
		}
	}
	dir.OnWarning(n.warningsOf(d))
	if err := dir.KeepIdentity(d.props); err != nil {
		return err
	}
	d.dir = contract.Dir{ID: d.props.DirectoryID, Path: d.path}
	if d.dir.Clean, d.dir.Epoch, err = dir.DropCleanMark(); err != nil {
		return err
	}
	if d.dir.History, err = dir.ReadOptional(evidence.HistoryFile); err != nil {
		return err
	}
	if d.dir.Free, err = d.fs.Free(); err != nil {
		return err
	}
	d.dir.Total, err = d.fs.Total()
	return err
}

// warningsOf returns the function that logs the warnings about a directory.
func (n *Node) warningsOf(d *logDir) func(segment.Warning) {
	return func(w segment.Warning) { n.log.Warn(w.Message, "path", filepath.Join(d.path, w.Path), "hint", w.Hint) }
}

// recover opens the store on the directories. One that cannot be read is given up, as by eachDir.
func (n *Node) recover(boot *contract.Boot) ([]store.Recovered, error) {
	for {
		if err := n.checkDirSet(); err != nil {
			return nil, err
		}
		var dirs []*segment.Dir
		for i, d := range n.dirs {
			dirs = append(dirs, segment.OpenDirWith(store.GuardRoot(d.fs), stream.DirID(i), n.index))
			if d.dir.Clean {
				dirs[i].TakeUpClean()
			}
			dirs[i].OnWarning(n.warningsOf(d))
		}
		var err error
		if boot.Snapshots, boot.Bootstrap, err = dirs[0].Snapshots(); err != nil {
			return nil, err
		}
		s, found, err := store.Open(store.Options{Dirs: dirs, Complete: n.complete, Codec: &n.codec,
			Release: n.frames.Release, ReadCache: n.readCache, Writers: n.workers})
		var failed *store.DirError
		switch {
		case err == nil:
			n.store, boot.Absent, boot.Futures = s, n.absent, s.Futures()
			n.noteDoubts(dirs)
			for i, d := range n.dirs {
				boot.Dirs = append(boot.Dirs, d.dir)
				for _, left := range dirs[i].LeftAlone() {
					n.log.Warn("left alone in a log directory", "path", filepath.Join(d.path, left.Name), "reason", left.Why)
				}
			}
			return found, n.readQuorum(dirs[0], boot)
		case errors.As(err, &failed) &&
			(errors.Is(failed, segment.ErrJournalRemoved) || errors.Is(failed, segment.ErrJournalAbsent)):
			return nil, n.dirs[failed.Dir].wrong(failed) // err repeats it for each partition
		case !errors.As(err, &failed) || failed.Dir == 0 || !broken(failed.Err):
			return nil, err
		}
		n.giveUp(n.dirs[failed.Dir], failed.Err)
		n.dirs = slices.Delete(n.dirs, int(failed.Dir), int(failed.Dir)+1)
	}
}

// unknown leaves out the failures of directories that the core has given up: they were told when they happened, and the others stop in order. The mailbox is
// closed.
func (n *Node) unknown(err error) error {
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return err
	}
	var rest []error
	for _, err := range joined.Unwrap() {
		if dir, ok := err.(*store.DirError); !ok || !slices.Contains(n.failed, dir.Dir) {
			rest = append(rest, err)
		}
	}
	return errors.Join(rest...)
}

func (n *Node) unlock() error {
	var errs []error
	for _, d := range n.dirs {
		if d.lock != nil {
			errs = append(errs, d.lock.Close())
		}
	}
	return errors.Join(errs...)
}
