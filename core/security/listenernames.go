package security

import (
	"slices"

	"odradek/core/config"
)

// ListenerNames returns the listeners that a node binds, and the one by which it reaches controllers.
func ListenerNames(n *config.Node) (names []string) {
	for _, l := range slices.Concat(n.Listeners, n.Controllers) {
		names = append(names, l.Name)
	}
	// A broker that is not a controller binds no listener of that name.
	if name := n.ControllersListener(); name != "" && !n.Alone() && !slices.Contains(names, name) {
		names = append(names, name)
	}
	return names
}

// ReadListener is like Read for one listener. It skips the checks that apply to the configuration as a whole.
func ReadListener(n *config.Node, entries []config.Entry, name string) (*Listener, error) {
	return readListener(n, entries, name)
}
