package cluster

import (
	"path"
	"strings"

	"odradek/disk/vfs/memory"
	"odradek/sim/scenario"
)

// operationClass is a kind of operation on a kind of file.
type operationClass struct {
	kind memory.OpKind
	name string // without leading and trailing digits
}

// stepCounts counts the steps of the storage code on one node. A step is a class of operation, together with the class
// that preceded it.
type stepCounts struct {
	previous operationClass
	counts   map[[2]operationClass]int
}

// add returns how often the step of an operation has occurred, including this time.
func (s *stepCounts) add(op memory.Op) int {
	if s.counts == nil {
		s.counts = map[[2]operationClass]int{}
	}
	class := operationClass{op.Kind, strings.Trim(path.Base(op.Path), "0123456789-")}
	step := [2]operationClass{s.previous, class}
	s.previous = class
	s.counts[step]++
	return s.counts[step]
}

// firstStepOneIn is how rarely the first occurrence of a step fails.
const firstStepOneIn = 32

// armAtRareStep may make a file operation fail. The probability falls with each occurrence of its step, so that the
// error handling of a rare step runs nearly as often as that of an append.
func (n *Node) armAtRareStep(op memory.Op) {
	var k scenario.FaultKind
	switch {
	case op.Kind == memory.OpWrite:
		k = scenario.Pick(&n.RNG, scenario.WriteError, scenario.ShortWrite)
	case changesNames(op.Kind):
		k = scenario.WriteError
	case op.Kind == memory.OpSyncData || op.Kind == memory.OpSyncDir:
		k = scenario.SyncError
	default:
		return
	}
	if n.RNG.IntN(firstStepOneIn*n.diskSteps.add(op)) == 0 {
		n.Armed[k], n.FailIn, n.FailSmall, n.Keep = true, "", false, Time(n.RNG.N(uint64(Second)))
	}
}
