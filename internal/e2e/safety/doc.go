// Package safety uses real broker processes to test that acknowledged data survives operator actions and hardware
// faults: restores from backups, full disks, slow network links and rolling restarts. The tests run the binary in
// $ODRADEK. If that variable is unset, they build one from the source tree.
package safety
