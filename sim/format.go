package sim

import (
	"strings"

	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/image"
	"odradek/core/record"
)

// format leaves on a disk what kafka-storage format does: a bootstrap.checkpoint, here one that turns on groups whose coordinator assigns, and not eligible leader replicas, as a new cluster does by itself.
func (n *Node) format() {
	fs := n.Disk.Mount()
	root := strings.TrimSuffix(n.Disk.Root(0), "/")
	if root != "" {
		if err := fs.Mkdir(root); err != nil {
			panic("the simulator cannot format a disk: " + err.Error())
		}
	}
	f, err := fs.Create(n.Disk.Root(0) + contract.BootstrapName)
	if err == nil {
		_, err = f.WriteAt([][]byte{bootstrapFile(n.W.Opt)}, 0)
	}
	if err == nil {
		err = f.SyncData()
	}
	if err == nil {
		err = fs.SyncDir(root)
	}
	if err == nil && root != "" {
		err = fs.SyncDir("")
	}
	if err != nil {
		panic("the simulator cannot format a disk: " + err.Error())
	}
}

func bootstrapFile(o *Options) (file []byte) {
	var b record.Builder
	var next record.Offset
	batch := func(attributes record.Attributes, key, value []byte, err error) {
		if err != nil {
			panic("the simulator cannot write bootstrap.checkpoint: " + err.Error())
		}
		spec := record.PlainSpec(attributes)
		spec.BaseOffset, spec.LeaderEpoch = next, 0
		b.Reset(spec)
		b.Append(WallBase, key, value, nil)
		built, err := b.Build(nil)
		if err != nil {
			panic("the simulator cannot write bootstrap.checkpoint: " + err.Error())
		}
		file, next = append(file, built.Data...), next+1
	}
	control := func(c image.Control) {
		value, err := image.AppendControl(nil, c)
		batch(record.AttrControl, record.AppendControlKey(nil, c.ControlType()), value, err)
	}
	control(&image.SnapshotHeader{})
	levels := o.FirstLevels()
	for _, l := range levels {
		r := &image.FeatureLevelRecord{Name: l.Name, Level: l.From}
		value, err := image.AppendRecord(nil, r, image.VersionFor(r, levels[0].From))
		batch(0, nil, value, err)
	}
	control(&image.SnapshotFooter{})
	return file
}

// FirstLevels are those that a disk is formatted with, metadata.version first.
func (o *Options) FirstLevels() (levels []Level) {
	if own := o.Profile.Own; own != nil {
		for _, name := range RehearsedFeatures {
			if l := own.level(name); l.From > 0 {
				levels = append(levels, l)
			}
		}
		return levels
	}
	levels = []Level{{Name: image.MetadataVersion, From: controller.MetadataVersion},
		{Name: image.GroupVersion, From: 1}}
	if o.Txns.Version > 0 {
		levels = append(levels, Level{Name: image.TransactionVersion, From: o.Txns.Version})
	}
	if o.Eligible {
		levels = append(levels, Level{Name: image.EligibleLeaders, From: 1})
	}
	return levels
}
