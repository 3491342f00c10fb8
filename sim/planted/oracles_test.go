package main

import (
	"testing"

	"odradek/sim/oracle"
)

func TestEveryOracleHasAClass(t *testing.T) {
	oracles, err := oraclesOf("../..")
	if err != nil {
		t.Fatal(err)
	}
	for name, file := range oracles {
		if oracle.ClassOf(name) == "" {
			t.Errorf("oracle %s of %s has no class: add it to sim/oracle/classes.go", name, file)
		}
	}
}

// A finding of the simulator's own class gives no verdict, so it cannot detect a bug of the broker.
func TestNoBugIsDetectedByAnErrorOfTheSimulator(t *testing.T) {
	bugs, err := readBugs("../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range bugs {
		for _, name := range b.oracles {
			if oracle.ClassOf(name) == oracle.Simulator {
				t.Errorf("bug %s lists oracle %s, whose findings give no verdict", b.name, name)
			}
		}
	}
}
