// Package services groups the services that a node embeds. They run in the broker's process, but outside its core. The
// package has no code of its own.
//
//   - registry is the schema registry, and validates records against their schemas.
//   - httpproxy is the HTTP API for producing and consuming.
//   - mirroring copies topics from another cluster.
//   - iceberg writes topics to Apache Iceberg tables.
//   - healing reassigns partitions without an operator.
//
// The decisions of mirroring, iceberg and healing are deterministic, so that the simulator can run them. Their
// subpackage host runs them in a broker. Package internal/admin/commands passes all services to the node.
//
// These packages may import internal/base, but not internal/admin. Give a new service its own directory here.
package services
