// Package roles holds the top layer of the core: the components that lead, follow and back up partitions, and
// those that run coordinators.
package roles
