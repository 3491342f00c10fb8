package config

// MirrorDirKey is the broker property that enables cluster mirroring.
const MirrorDirKey = "mirror.sources.dir"

const mirrorIntervalKey = "mirror.sync.interval.ms"

// Mirror is a node's configuration of cluster mirroring.
type Mirror struct {
	Dir        string // mirror.sources.dir; empty: the node does not support mirrors
	IntervalMs int64  // mirror.sync.interval.ms
}

// mirrorKeys are part of NodeKeys.
var mirrorKeys = []Key{
	{Name: MirrorDirKey, Type: String, Internal: true,
		Doc: "Directory with one client properties file NAME.properties for the source of each mirror. Set it on all " +
			"brokers and controllers to enable cluster mirroring. Only brokers read the files."},
	{Name: mirrorIntervalKey, Type: Long, Default: "5000", Min: 10, Max: 3_600_000, Internal: true,
		Doc: "Interval in milliseconds at which a mirror looks for new topics, copies committed offsets and stores " +
			"a recovery point."},
}

func (n *Node) readMirror(v *values) error {
	n.Mirror = Mirror{Dir: v.text(MirrorDirKey), IntervalMs: v.long(mirrorIntervalKey)}
	return nil
}
