package state

import (
	"math/bits"
	"testing"
)

// Replica 0 is the former leader, and the first inSync replicas are its ISR. Sets of replicas are bit masks.
func TestConfirmationsRevealEverySuccessor(t *testing.T) {
	for replicas := 1; replicas <= 5; replicas++ {
		for inSync := 1; inSync <= replicas; inSync++ {
			for minISR := 1; minISR <= replicas; minISR++ {
				needed := Confirmations(replicas, inSync, minISR)
				if canMiss(replicas, inSync, minISR, needed) ||
					needed > 0 && !canMiss(replicas, inSync, minISR, needed-1) {
					t.Errorf("replicas=%d ISR=%d min.insync.replicas=%d: %d confirmations are not the safe minimum",
						replicas, inSync, minISR, needed)
				}
			}
		}
	}
}

// canMiss reports whether a new leader can commit a write while the given number of in-sync followers have not received
// it.
func canMiss(replicas, inSync, minISR, confirmations int) bool {
	followers := uint(1)<<inSync - 2
	for written := uint(0); written < 1<<replicas; written += 2 {
		if bits.OnesCount(written) >= minISR && written&followers != 0 &&
			bits.OnesCount(followers&^written) >= confirmations {
			return true
		}
	}
	return false
}
