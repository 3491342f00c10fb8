package oracle

import "testing"

func TestIsStray(t *testing.T) {
	siblings := []string{"00000000000000000007.log", "00000000000000000007.index", "partition.metadata"}
	for name, want := range map[string]bool{
		"00000000000000000007.log": false, "00000000000000000007.index": false, "00000000000000000007.snapshot": false, "partition.metadata": false, "leader-epoch-checkpoint": false,
		"00000000000000000003.index": true, "00000000000000000003.timeindex": true, "00000000000000000003.log.deleted": true, "00000000000000000007.log.swap": true,
		"leader-epoch-checkpoint.tmp": true, "t0-1.1f2e-delete": true, "t0-1": false, "meta.properties": false,
	} {
		if got := isStray(name, siblings); got != want {
			t.Errorf("%s: %t, want %t", name, got, want)
		}
	}
}
