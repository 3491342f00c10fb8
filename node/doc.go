// Package node has no code. The packages below it turn core, disk and net into a server process.
//
//   - runtime is the production host of the core. It uses recorder for flight recordings, and reserve for full disks.
//   - cli, doctor and dump are the commands that run on a node's machine.
//   - settings loads the configuration, and configref describes its properties.
//   - admin and httpapi are the HTTP listeners for operators and for applications.
//   - metrics, telemetry, logevents, loglevel and logpipe report what a node does.
//   - system wraps the system calls that differ between platforms.
//
// The product must import every package below node. Code that only tests use belongs in internal/testkit.
package node
