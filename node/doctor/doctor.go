// Package doctor checks a node's machine and configuration for problems that would appear later. It changes nothing,
// and connects only to the node's own addresses. The exception is ObjectStore, which writes and deletes a test object.
// Start reading at Run.
package doctor

import (
	"odradek/core/config"
)

// Finding is the result of one check. Well is true if the check passed.
type Finding struct {
	Check string `json:"check"`
	Well  bool   `json:"well"`
	Found string `json:"found"`        // a description of the result
	Do    string `json:"do,omitempty"` // a command that fixes the problem, or empty
}

// Target is the node to check.
type Target struct {
	Config  *config.Node
	Entries []config.Entry
}

func passed(check, found string) Finding { return Finding{Check: check, Well: true, Found: found} }

// Run runs all local checks.
func Run(p *Target) []Finding {
	out := []Finding{checkOpenFiles(), clock()}
	for _, dir := range p.Config.Directories() {
		out = append(out, checkDirectory(dir)...)
		out = append(out, legacyFormats(dir)...)
	}
	out = append(out, Layout(p.Config)...)
	out = append(out, checkMemoryMappings(p.Config.Directories()))
	out = append(out, checkAddresses(p.Config)...)
	out = append(out, checkCertificates(p)...)
	return append(out, checkSettings(p)...)
}
