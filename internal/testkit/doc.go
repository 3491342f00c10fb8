// Package testkit groups the libraries for tests and benchmarks. It has no code of its own, and product code never
// imports the packages below it.
//
//   - need lets a test declare its tier and the tools that it needs.
//   - testcluster and nodes start brokers, and parts builds single components of a node's core.
//   - testcerts and testkdc provide certificates and a Kerberos KDC.
//   - seeded runs concurrent code with a fake clock and repeatable faults.
//   - avrogen, frames and strange generate schemas, compressed data and request sequences.
//   - golden compares output with a recorded file, and allocs measures allocations.
//   - exampletb lets an example call test helpers, and streamstest joins a streams group without Kafka Streams.
//   - sharetest and reconfiguretest contain tests that need both a real node and the Go client.
//   - pathcheck finds the entries of a list of paths that match no file.
//   - typecheck is a command that type-checks packages for another platform.
package testkit
