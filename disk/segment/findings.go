package segment

import (
	"odradek/core/replica/doubt"
	"odradek/core/stream"
)

// Findings describes the KeptJournals and then the Holes, for the decision when their files may be deleted.
func (d *Dir) Findings() (list []doubt.Finding) {
	for _, k := range d.KeptJournals() {
		list = append(list,
			doubt.Finding{Name: k.Files[0], Logs: d.Streams(), IsNew: k.IsNew, HasUnreplayed: k.HasUnreplayed})
	}
	for _, h := range d.Holes() {
		list = append(list, doubt.Finding{Name: h.Marker, Logs: []stream.ID{h.Stream}, IsNew: h.IsNew})
	}
	return list
}
