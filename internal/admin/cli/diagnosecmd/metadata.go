package diagnosecmd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/imagefile"
	"odradek/internal/admin/diagnosis"
)

// metadataLog summarizes the segments and snapshots of a metadata log.
type metadataLog struct {
	end      record.Offset
	corrupt  bool // an intact batch follows a damaged one, which a torn write does not explain
	voters   []image.Voter
	votersAt record.Offset
}

func (r *nodeReader) readMetadata() error {
	root := r.Dirs[0].Path
	conflict, err := os.ReadFile(filepath.Join(root, evidence.ConflictFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	r.Conflict, _ = evidence.ParseConflict(conflict)
	var log metadataLog
	if err := log.read(filepath.Join(root, contract.SnapshotFolder)); err != nil {
		return err
	}
	switch {
	case r.Running || r.journalsChanges:
	case log.corrupt:
		r.Metadata = diagnosis.MetadataCorrupt
	case log.end == 0 && len(r.partitions) > 0 && r.Flags == nil:
		return errors.New("none of these directories has the metadata log; pass the node's configuration file")
	case log.end == 0 && len(r.partitions) > 0:
		r.Metadata = diagnosis.MetadataMissing
	case int64(log.end) < r.recordedEnd:
		r.Metadata = diagnosis.MetadataOlder
	}
	r.setVoters(log.voters)
	return nil
}

// setVoters prefers the voters of a dynamic quorum to those of the configuration, and those to the quorum state.
func (r *nodeReader) setVoters(dynamic []image.Voter) {
	if len(dynamic) > 0 {
		r.Voters = nil
	}
	var entries []string
	for _, v := range dynamic {
		r.Voters = append(r.Voters, int32(v.ID))
		if len(v.Endpoints) > 0 {
			e := v.Endpoints[0]
			entries = append(entries, fmt.Sprintf("%d@%s:%s", v.ID, config.Address(e.Host, int32(e.Port)),
				v.DirectoryID))
		}
	}
	r.InitialVoters = strings.Join(entries, ",")
	if len(r.Voters) == 0 { // After an error, the voters stay unknown.
		text, _ := os.ReadFile(filepath.Join(r.Dirs[0].Path, contract.QuorumStateSlot.Name))
		state, _ := image.ParseQuorumState(text)
		for _, id := range state.Voters {
			r.Voters = append(r.Voters, int32(id))
		}
	}
	slices.Sort(r.Voters)
	r.Controller = r.Controller || slices.Contains(r.Voters, r.ID)
}

func (l *metadataLog) read(dir string) error {
	files, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, file := range files {
		snapshot, isSnapshot := imagefile.ParseName(file.Name())
		if !isSnapshot && !strings.HasSuffix(file.Name(), formats.LogSuffix) {
			continue
		}
		data, err := os.ReadFile(filepath.Join(dir, file.Name()))
		if err != nil {
			return err
		}
		damaged := false
		for batches := record.Batches(data); batches.Next(); {
			switch b := &batches.Batch; {
			case b.CheckCRC() != nil:
				damaged = true
			case isSnapshot:
				l.add(b, snapshot.End)
			default:
				l.corrupt = l.corrupt || damaged
				l.add(b, b.NextOffset())
			}
		}
	}
	return err
}

// add reads an intact batch that describes the metadata up to an offset.
func (l *metadataLog) add(b *record.Batch, end record.Offset) {
	l.end = max(l.end, end)
	if !b.Control() || end < l.votersAt {
		return
	}
	for records := b.Records(nil, nil); records.Next(); {
		if kind, _ := record.ParseControlKey(records.Record.Key); kind != record.ControlVoters {
			continue
		}
		if control, err := image.ParseControl(record.ControlVoters, records.Record.Value); err == nil {
			l.voters, l.votersAt = control.(*image.Voters).Voters, end
		}
	}
}
