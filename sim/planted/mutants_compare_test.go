package main

import (
	"math"
	"strings"
	"testing"
)

func TestKillTableComparesEqualNumbersOfKills(t *testing.T) {
	got := killTable([]float64{8, math.Inf(1), 1}, []float64{9, 2, 1})
	if !strings.HasPrefix(got, "of 3 mutants, plain kills 2 and guided 3\n") ||
		!strings.HasSuffix(got, "2 kills: plain 8.0 s, guided 2.0 s, ratio 0.25\n") {
		t.Error(got)
	}
}
