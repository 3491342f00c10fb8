// The files in this directory add an earlier release to the odradek binary. scripts/releases builds them, together with
// the files of the repository root, in the module "released". The go command ignores this directory because its name
// starts with an underscore. Start reading at releasedMain.
package main

import (
	"fmt"
	"slices"

	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/releases/translate"
	"odradek/sim/scenario"

	oldcore "released/core"
	oldcontract "released/core/contract"
	oldimage "released/core/image"
	oldquorum "released/core/quorum"
	oldcodec "released/net/codec"
)

// Enumerated kinds are translated by their numbers. If the release's last kind has a different number today, a kind was
// inserted before it. These lines then fail to compile, and the type needs a translate.Special.
var (
	_ = [1]int{}[int(contract.EvLeave)-int(oldcontract.EvLeave)]
	_ = [1]int{}[int(contract.DiskCheckpoint)-int(oldcontract.DiskCheckpoint)]
	_ = [1]int{}[int(contract.JobCompact)-int(oldcontract.JobCompact)]
	_ = [1]int{}[int(contract.HaltNode)-int(oldcontract.HaltNode)]
	_ = [1]int{}[int(contract.LaneMarkers)-int(oldcontract.LaneMarkers)]
	_ = [1]int{}[int(quorum.Resigned)-int(oldquorum.Resigned)]
)

// commit identifies the release, and newest the latest one. The build script sets them. Only for the latest release
// does the bridge list what it leaves out. An older one loses all fields and properties that it lacks.
var commit, newest string

func init() { release = newRelease() }

// releasedMain implements scenario.Release.
type releasedMain struct {
	types translate.Translator
	codec oldcodec.Codec
}

func newRelease() *releasedMain {
	r := &releasedMain{}
	translate.Special(&r.types, convertImage)
	translate.Special(&r.types, convertLane)
	translate.Omit[contract.Boot](&r.types, "GroupBytes")
	translate.Omit[contract.Compacted](&r.types, "Tombstone")
	r.types.OmitsAll = commit != newest
	return r
}

// convertLane allows for the lanes that were inserted before LaneFetch.
func convertLane(old oldcontract.Lane) contract.Lane {
	if old >= oldcontract.LaneFetch && contract.Lane(old) < contract.LaneCatchUp {
		return contract.LaneFetch + contract.Lane(old-oldcontract.LaneFetch)
	}
	return contract.Lane(old)
}

func (r *releasedMain) Commit() string { return commit }

func (r *releasedMain) Runs(feature string, level int16) bool {
	return slices.ContainsFunc(oldimage.Supported(), func(f oldimage.FeatureRange) bool {
		return f.Name == feature && f.Min <= level && level <= f.Max
	})
}

func (r *releasedMain) Start(wall func() record.UnixMillis) (scenario.Core, scenario.Wire) {
	p := &process{types: &r.types, core: oldcore.New(), wall: wall}
	p.preparer.Codec = &r.codec
	return p, p
}

// convertImage converts a metadata image of the release for the oracles. The release encodes its records as for a
// snapshot, and the current code decodes them.
func convertImage(old *oldimage.Image) *image.Image {
	draft, level := image.Empty().Draft(), old.Feature(oldimage.MetadataVersion)
	for r := range old.Records() {
		value, err := oldimage.AppendRecord(nil, r, oldimage.VersionFor(r, level))
		must("the previous release cannot encode its metadata", err)
		read, _, err := image.ParseRecord(value)
		must("the current release cannot decode the previous release's metadata", err)
		must("the current release cannot apply the previous release's metadata", draft.Replay(read))
	}
	at := old.At()
	img, err := draft.Freeze(image.At{Offset: record.Offset(at.Offset), Epoch: record.Epoch(at.Epoch),
		Timestamp: record.UnixMillis(at.Timestamp)})
	must("the current release cannot apply the previous release's metadata", err)
	return img
}

func must(what string, err error) {
	if err != nil {
		panic(fmt.Sprintf("invariant: %s: %v", what, err))
	}
}
