// Package doctor looks at the machine and the configuration of a node for what makes trouble later. It changes nothing, and connects to nothing but the node's own addresses.
// The exception is ObjectStore, which writes and deletes a test object.
package doctor

import (
	"odradek/core/config"
)

// Finding is one thing that was looked at.
type Finding struct {
	Check string `json:"check"`
	Well  bool   `json:"well"`
	Found string `json:"found"`        // in words
	Do    string `json:"do,omitempty"` // a line to type; nothing where all is well
}

// Patient is the node that is looked at.
type Patient struct {
	Config  *config.Node
	Entries []config.Entry
}

func well(check, found string) Finding { return Finding{Check: check, Well: true, Found: found} }

// Look looks at everything.
func Look(p *Patient) []Finding {
	out := []Finding{openFiles(), clock()}
	for _, dir := range p.Config.Directories() {
		out = append(out, directory(dir)...)
		out = append(out, legacyFormats(dir)...)
	}
	out = append(out, Layout(p.Config)...)
	out = append(out, maps(p.Config.Directories()))
	out = append(out, addresses(p.Config)...)
	out = append(out, certificates(p)...)
	return append(out, settings(p)...)
}
