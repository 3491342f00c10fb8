package diagnosecmd

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/core/record"
	"odradek/disk/segment"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
	"odradek/disk/vfs/osfs"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/admin/diagnosis"
	"odradek/node/settings"
)

// nodeReader reads the log directories of one node. It takes no lock, so that it cannot prevent a start.
type nodeReader struct {
	*diagnosis.Node
	partitions      map[string]*diagnosis.Dir // by name and topic ID
	recordedEnd     int64                     // up to which the metadata log was once committed
	journalsChanges bool                      // the journal has a part of the metadata log
}

func (o *Options) readNode(f *diagnosis.Facts, paths []string) error {
	r := nodeReader{Node: &diagnosis.Node{ID: -1}, partitions: map[string]*diagnosis.Dir{}}
	dirs, err := o.directories(r.Node, paths)
	if err = cmp.Or(err, settings.CheckDistinct(dirs)); err != nil {
		return subcommand.Usagef("%w", err)
	}
	if len(dirs) == 0 {
		return nil
	}
	r.Packaged = isPackaged(unitDirs, paths)
	r.Dirs = make([]diagnosis.Dir, len(dirs))
	for i, path := range dirs {
		if r.Dirs[i].Path, err = filepath.Abs(path); err != nil {
			return err
		}
		if err := r.readDir(&r.Dirs[i]); err != nil {
			f.Unreadable = append(f.Unreadable, fmt.Sprintf("log directory %s: %v", path, err))
		}
	}
	if len(f.Unreadable) == 0 && r.Dirs[0].Failure == "" {
		if err := errors.Join(r.readJournals(), r.readMetadata()); err != nil {
			f.Unreadable = append(f.Unreadable, err.Error())
		}
	}
	f.Node = r.Node
	return nil
}

// directories returns the log directories that the arguments specify, beginning with that of the metadata log.
func (o *Options) directories(n *diagnosis.Node, paths []string) (dirs []string, _ error) {
	for _, path := range paths {
		info, err := os.Stat(path)
		switch {
		case err != nil:
			return nil, fmt.Errorf("%w; expected a node's configuration file, or its log directories", err)
		case !info.IsDir() && len(paths) > 1:
			return nil, fmt.Errorf("%s is not a directory: pass one configuration file, or only log directories", path)
		case !info.IsDir():
			return o.readConfig(n, path)
		case exists(filepath.Join(path, contract.QuorumStateSlot.Name)):
			dirs = slices.Insert(dirs, 0, path)
		default:
			dirs = append(dirs, path)
		}
	}
	if o.data != "" {
		return nil, errors.New("--data applies only to a configuration file; pass a log directory as an argument")
	}
	return dirs, nil
}

func (o *Options) readConfig(n *diagnosis.Node, path string) ([]string, error) {
	given, err := settings.Gather(settings.Sources{File: path, Environ: os.Environ()})
	if err != nil {
		return nil, err
	}
	cfg, err := given.Parse()
	if err != nil {
		return nil, err
	}
	settings.ResolveDirs(cfg, o.data)
	if cfg.LogDirs[0] == "" {
		return nil, fmt.Errorf("%s does not set log.dirs: specify the node's data directory with --data", path)
	}
	n.ID, n.Controller, n.Flags = int32(cfg.NodeID), cfg.Controller, []string{"--config", path}
	if o.data != "" {
		n.Flags = append(n.Flags, "--data", o.data)
	}
	if cfg.Quorum.Static || len(cfg.Quorum.Bootstrap) == 0 {
		for _, v := range cfg.Quorum.Voters {
			n.Voters = append(n.Voters, int32(v.ID))
		}
	}
	o.configured.URL, o.configured.KeyFile = cfg.Tier.URL, cfg.Tier.KeyFile
	return cfg.Directories(), nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func (r *nodeReader) readDir(d *diagnosis.Dir) error {
	entries, err := os.ReadDir(d.Path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%w; run the command as the node's user", err)
	case err != nil:
		d.Failure = err.Error()
		return nil
	}
	dir := segment.OpenDir(osfs.New(d.Path), 0)
	p, err := dir.Identity(record.NoNode, "")
	if errors.Is(err, vfs.ErrNotExist) {
		return requireUnused(d.Path, entries)
	} else if err = cmp.Or(err, dir.CheckFormat()); err != nil {
		return err
	}
	if r.ID >= 0 && r.ID != int32(p.NodeID) || r.ClusterID != "" && r.ClusterID != p.ClusterID {
		return fmt.Errorf("it belongs to node %d of cluster %s, unlike the other files", p.NodeID, p.ClusterID)
	}
	r.ID, r.ClusterID = int32(p.NodeID), p.ClusterID
	d.Formatted, d.Crashed = true, !exists(filepath.Join(d.Path, contract.CleanMark))
	locked, lockErr := isLocked(filepath.Join(d.Path, formats.LockFile))
	r.Running = r.Running || locked
	d.RootFiles = !locked && hasRootFiles(d.Path)
	history, err := dir.ReadOptional(evidence.HistoryFile)
	r.recordedEnd = max(r.recordedEnd, int64(evidence.ParseHistory(history).MetadataEnd))
	for _, entry := range entries {
		if entry.IsDir() {
			r.readPartition(d, entry.Name())
		}
	}
	return cmp.Or(lockErr, err)
}

// requireUnused returns an error if a directory without meta.properties has data, so that it does not count as empty.
func requireUnused(path string, entries []fs.DirEntry) error {
	for _, e := range entries {
		_, _, isPartition := formats.ParseFolder(e.Name())
		if isPartition || strings.HasSuffix(e.Name(), formats.LogSuffix) || filepath.Ext(e.Name()) == ".properties" ||
			exists(filepath.Join(path, e.Name(), formats.PropertiesFile)) {
			return fmt.Errorf("it contains %s, but no %s; check the path", e.Name(), formats.PropertiesFile)
		}
	}
	return nil
}

func (r *nodeReader) readPartition(d *diagnosis.Dir, name string) {
	path := filepath.Join(d.Path, name)
	if strings.HasSuffix(name, "-stray") {
		d.Saved = append(d.Saved, path)
	}
	if _, _, ok := formats.ParseFolder(name); !ok {
		return
	}
	files, _ := os.ReadDir(path) // a running node may have deleted it
	for _, file := range files {
		if suffix := filepath.Ext(file.Name()); suffix == ".truncated" || suffix == ".rescued" {
			d.Saved = append(d.Saved, filepath.Join(path, file.Name()))
		}
	}
	topicID, err := os.ReadFile(filepath.Join(path, "partition.metadata"))
	if err != nil || name == contract.SnapshotFolder {
		return
	}
	key := name + string(topicID)
	if other := r.partitions[key]; other != nil && !r.Running {
		d.Duplicates, other.Duplicates = append(d.Duplicates, name), append(other.Duplicates, name)
	}
	r.partitions[key] = d
}

// readJournals plans the replay of a stopped node.
func (r *nodeReader) readJournals() error {
	var facts []*diagnosis.Dir
	var dirs []*segment.Dir
	for i := range r.Dirs {
		if d := &r.Dirs[i]; d.Formatted && !r.Running {
			facts, dirs = append(facts, d), append(dirs, segment.OpenDir(osfs.New(d.Path), 0))
		}
	}
	for i, preview := range segment.PreviewReplay(dirs) {
		d := facts[i]
		switch {
		case errors.Is(preview.Err, segment.ErrJournalRemoved):
			d.Journal = diagnosis.JournalRemoved
		case errors.Is(preview.Err, segment.ErrJournalAbsent):
			d.Journal = diagnosis.JournalAbsent
		case preview.Err != nil:
			return fmt.Errorf("log directory %s: %w", d.Path, preview.Err)
		}
		for _, kept := range preview.Kept {
			d.Kept = append(d.Kept,
				diagnosis.Problem{Node: r.ID, Text: d.Path + " may lack acknowledged records: " + kept.Why})
		}
		if strings.Contains(strings.Join(preview.Actions, "\n"), contract.SnapshotFolder) {
			r.journalsChanges = true
		}
	}
	return nil
}
