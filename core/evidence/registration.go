package evidence

import (
	"hash/crc32"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/record"
)

// Feature is listed in the registration of a node whose directories have a History. Controllers store unknown features,
// so any controller writes this one to the metadata log. For a broker, the feature's maximum level is Verified or
// Unverified. For a controller, it is the Fingerprint of the metadata directory.
const Feature = "odradek.history"

// The levels of Feature in a broker's registration.
const (
	Verified   = 1 // the broker started after a clean shutdown
	Unverified = 2 // after a crash, which looks the same as a restored disk snapshot
)

// MetadataLost is a feature in the registration of a broker whose logs may be newer than the
// cluster's metadata. They can hold producer ids that the metadata has not allocated.
const MetadataLost = "odradek.metadata.lost"

// Level returns the level of Feature in a registration, or 0 if the node keeps no history.
func Level(features []image.FeatureRange) int16 {
	if i := slices.IndexFunc(features, func(f image.FeatureRange) bool { return f.Name == Feature }); i >= 0 {
		return features[i].Max
	}
	return 0
}

// Fingerprint maps a directory id to a feature level above 0.
func Fingerprint(dir record.UUID) int16 {
	return int16(crc32.ChecksumIEEE(dir[:])%math.MaxInt16) + 1
}

// Directory is a log directory with the incarnations of its History.
type Directory struct {
	ID           record.UUID
	Incarnations []record.UUID
}

// SetDirectories adds the histories of a broker's directories to its registration.
func SetDirectories(req *kmsg.BrokerRegistrationRequest, dirs []Directory) {
	req.UnknownTags.Set(Tag, encodeDirectories(dirs))
}

// SetMetadataDirectory adds the history of a controller's metadata directory to its registration.
func SetMetadataDirectory(req *kmsg.ControllerRegistrationRequest, dir Directory) {
	req.UnknownTags.Set(Tag, encodeDirectories([]Directory{dir}))
}

// MetadataDirectory returns the history in a controller's registration, if it has one.
func MetadataDirectory(req *kmsg.ControllerRegistrationRequest) (dir Directory, ok bool) {
	if dirs := parseDirectories(&req.UnknownTags); len(dirs) == 1 {
		return dirs[0], true
	}
	return dir, false
}

func encodeDirectories(dirs []Directory) (b []byte) {
	for _, d := range dirs {
		b = appendInts(append(b, d.ID[:]...), int64(len(d.Incarnations)))
		for _, id := range d.Incarnations {
			b = append(b, id[:]...)
		}
	}
	return b
}

// Directories returns the histories in a registration, or nil if it has none.
func Directories(req *kmsg.BrokerRegistrationRequest) []Directory {
	return parseDirectories(&req.UnknownTags)
}

func parseDirectories(tags *kmsg.Tags) (dirs []Directory) {
	r := reader{rest: tagged(tags)}
	for r.more() {
		d := Directory{ID: r.uuid()}
		for n := r.count(); n > 0 && !r.bad; n-- {
			d.Incarnations = append(d.Incarnations, r.uuid())
		}
		dirs = append(dirs, d)
	}
	if r.bad {
		return nil
	}
	return dirs
}
