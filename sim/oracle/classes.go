package oracle

import (
	"slices"
	"strings"
)

// Class tells what the finding of an oracle means for users.
type Class string

// The classes of oracles (design record 130).
const (
	// Guarantee is a promise to users: about records, offsets, transactions and access, or that the cluster recovers.
	Guarantee Class = "guarantee"
	// Internal is a rule for how the broker keeps its promises. A finding may be harmless, or the rule may be wrong.
	Internal Class = "internal rule"
	// Simulator is a failure of the simulator itself, which says nothing about the broker.
	Simulator Class = "simulator"
)

// classes lists the oracles of each class. A test fails if an oracle has no class.
var classes = map[Class][]string{
	Guarantee: strings.Fields(`
		panic halt recovery refusal stop progress drain operation permanent leaderless L1 L2 G5 V5 M4 M7 unreadable
		R1 R2 R3 R4 R5 R7 R8 R9 S1 S2 S5 M1 M5 durable damage last-copy intact order eligibility handover content
		P1 P2 P3 T1 T2 T3 T4 T5 T7 G6 W1 Q1 Q3 Q4 Q5 V3 authorization registry delivery position gap reads
		H1 H2 H3 H4 H6 H7 H8 O1 O2 O3 O5 O8 B1 B2 B3 I1 I2 I4 I5 I6 I7 I8 X1 X2 X3 X4 X5 X6 X7 U1 U2
		inconsistent-offsets duplicate lost-write unseen G1a phantom poll-skip nonmonotonic-poll nonmonotonic-send
		nonlinearizable wipe
		response protocol reply refused churn create start prepare timestamps metadata paused send share-limits U3`),
	Internal: append(strings.Fields(`
		precondition model determinism D1 D2 L3 L4 L5 L6 L8 L9 L10 L11 deadline no-cause half-dead demotion
		actions healing R6 R10 R12 P4 M6 T6 T8 W3 Q2 Q7 Q9 V2 V4 H5 O4 O6 O7 I3
		buffer checkpoint cleaner clock copies deposed directory doubt evidence fields frames full identity
		image indexed joins leftover mirror prefetch ready recovered
		repair resign restored session space stray throttle timeout`), "passed over"),
	Simulator: strings.Fields(`simulator-panic undecided bared edit life page tidied`),
}

// ClassOf returns the class of an oracle, or "" if it has none.
func ClassOf(oracle string) Class {
	for class, names := range classes { // any order: an oracle has one class
		if slices.Contains(names, oracle) {
			return class
		}
	}
	return ""
}
