// Package cluster holds the components for a node's membership in the cluster: the quorum, the metadata log, joining
// and the broker's lifecycle.
package cluster
