// Package cluster is the simulated cluster: the event queue, the nodes with their processes and disks, and the
// connections between them. It shows every step to the oracles. It calls the fault injector, the workloads and the
// phase logic only through the interfaces in hooks.go. Start reading at World.
package cluster
