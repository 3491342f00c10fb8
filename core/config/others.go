package config

import (
	"slices"
	"strings"
)

// OtherControllers returns the addresses in controller.quorum.bootstrap.servers that belong to other nodes. It applies
// to a controller without configured voters, which would otherwise form a separate cluster. The function isLocalHost
// reports whether a host is this machine.
func (n *Node) OtherControllers(entries []Entry, isLocalHost func(host string) bool) (others []string) {
	last := func(key string) (value string) {
		for _, e := range entries {
			if e.Key == key {
				value = e.Value
			}
		}
		return value
	}
	if !n.Alone() || last("controller.quorum.voters") != "" {
		return nil
	}
	own, _ := parseListeners("listeners", last("listeners")) // ParseNode has validated them
	for _, server := range splitList(last("controller.quorum.bootstrap.servers")) {
		at, err := parseListeners("controller.quorum.bootstrap.servers", "CONTROLLER://"+strings.TrimSpace(server))
		if err != nil || !slices.ContainsFunc(own, func(l Listener) bool {
			return l.Port == at[0].Port && (l.Host != "" && l.Host == at[0].Host || isLocalHost(at[0].Host))
		}) {
			others = append(others, server)
		}
	}
	return others
}
