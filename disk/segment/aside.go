package segment

import (
	"strings"

	"odradek/disk/segment/formats"
)

// asideSuffix ends the name of a segment's file that was found damaged and has been replaced by a copy from the leader. Neither Kafka nor this package reads it; it goes
// with its topic, or when the partition is damaged and copied anew once more: what is kept is at most what one repair found.
const asideSuffix = ".damaged"

// putAside gives a segment's file a name under which nobody takes it for a part of the log. Its indexes go.
func (d *dirFiles) putAside(folder string, s *segment) error {
	name := folder + "/" + formats.LogName(s.base)
	if err := unlessMissing(d.fs.Rename(name, name+asideSuffix)); err != nil {
		return err
	}
	return d.removeIndexes(folder, s)
}

// dropAside removes what an earlier repair put aside, unless the log has not been copied beyond that segment since.
func (d *dirFiles) dropAside(l *logFiles) error {
	names, err := d.fs.List(l.folder)
	if err != nil {
		return err
	}
	for _, name := range names {
		log, isAside := strings.CutSuffix(name, asideSuffix)
		base, isLog := formats.ParseLog(log)
		if isAside && isLog && l.last() != nil && base < l.last().base {
			if err := d.fs.Remove(l.folder + "/" + name); err != nil {
				return err
			}
		}
	}
	return nil
}
