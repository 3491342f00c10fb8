// Package safety tests, on real processes, that acknowledged data survives what operators, disks
// and networks do: restores, full disks, slow links and rolling restarts.
//
// The tests run the binary that $ODRADEK names, or build one from the tree.
package safety
