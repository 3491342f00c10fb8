package api

// The keys of the requests that Odradek adds for cluster mirroring.
const (
	MirrorAppend    Key = 10003
	AlterMirror     Key = 10004
	DescribeMirrors Key = 10005
)

// TagMirrorCommit marks an OffsetCommit that copies a source's offsets. A broker accepts it only for topics that are
// being copied, so that a delayed commit cannot move a group after a promotion.
//
// Each partition of such a request has the tag too. Its value is the offset that the sender has read from the group, or
// -1, as a varint. The coordinator rejects the request if the group has another offset by now, so that a delayed commit
// cannot replace a newer one.
const TagMirrorCommit uint32 = 10_005

// MirrorServed lists the requests that broker listeners serve in addition to Served, with mirror.sources.dir.
var MirrorServed = []Range{
	{MirrorAppend, 0, 0, 0, "MirrorAppend"},
	{AlterMirror, 0, 0, 0, "AlterMirror"},
	{DescribeMirrors, 0, 0, 0, "DescribeMirrors"},
}

// MirrorTable returns what a listener serves in addition to Table, if the node supports mirrors.
func MirrorTable(controller, supported bool) []Range {
	switch {
	case !supported:
		return nil
	case controller:
		return MirrorServed[1:2]
	}
	return MirrorServed
}
