// Package workload holds the simulated clients and operators, and the history of what they observed. Each feature
// implements Workload, and package sim lists the workloads of a run. Start reading at Workload and Driver.
package workload
