package main

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"odradek/internal/testkit/pathcheck"
)

// TestListedPathsExist leaves the planted bugs and unreached.txt to TestBugsFitTheTree and TestReasonsFitTheTree.
func TestListedPathsExist(t *testing.T) {
	pathcheck.Paths(t, "mutated", mutated...)
	pathcheck.Paths(t, "mutatedLeaves", mutatedLeaves...)
	pathcheck.Paths(t, "testedPackages", strings.Split(testedPackages, ",")...)
	pathcheck.Paths(t, "leftOutFiles", slices.Collect(maps.Keys(leftOutFiles))...)
	pathcheck.Paths(t, "leftOutPrinters", slices.Collect(maps.Keys(leftOutPrinters))...)
	pathcheck.Paths(t, "defaultReachDirs", strings.Split(strings.ReplaceAll(defaultReachDirs, "/...", ""), ",")...)
	for _, dir := range oracleDirs {
		pathcheck.Paths(t, "oracleDirs", dir+"/*.go")
	}
	for _, e := range recordingEdits {
		pathcheck.Paths(t, "recordingEdits", e.path)
	}
}
