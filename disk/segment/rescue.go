package segment

import "odradek/disk/segment/formats"

// rescueSegment removes a segment from its log, but keeps its batches, because they may be the last copy. The file
// stays until the operator deletes it, or the replica is removed.
func (d *Dir) rescueSegment(folder string, s *segment) error {
	if err := s.file.SyncData(); err != nil {
		return err
	}
	err := d.fs.Rename(folder+"/"+formats.LogName(s.base), folder+"/"+formats.RescuedName(s.base, s.next))
	if err != nil {
		return err
	}
	return d.removeIndexes(folder, s)
}
