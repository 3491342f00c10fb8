package runtime

import "odradek/core/config"

// Door is the former name of LocalEndpoint.
//
// Deprecated: Use LocalEndpoint.
type Door = LocalEndpoint

// OwnDoor is the former name of BrokerEndpoint.
//
// Deprecated: Use BrokerEndpoint.
func (n *Node) OwnDoor() (d LocalEndpoint, ok bool) { return n.BrokerEndpoint() }

// UsersDoor is the former name of UserEndpoint.
//
// Deprecated: Use UserEndpoint.
func (n *Node) UsersDoor() (d LocalEndpoint, ok bool) { return n.UserEndpoint() }

// SASLDoors is the former name of SASLEndpoints.
//
// Deprecated: Use SASLEndpoints.
func (n *Node) SASLDoors() []LocalEndpoint { return n.SASLEndpoints() }

// CheckOwnDoor is the former name of CheckBrokerEndpoint.
//
// Deprecated: Use CheckBrokerEndpoint.
func CheckOwnDoor(cfg *config.Node, entries []config.Entry) error {
	return CheckBrokerEndpoint(cfg, entries)
}
