package table

import (
	"testing"

	"odradek/internal/testkit/pathcheck"
)

func TestListedPathsExist(t *testing.T) {
	for feature, pattern := range featurePaths {
		pathcheck.Pattern(t, "featurePaths["+feature+"]", pattern)
	}
	pathcheck.Pattern(t, "commonPaths", commonPaths)
	pathcheck.Pattern(t, "commonE2EPaths", commonE2EPaths)
	for _, c := range append(All(), Builds(All())...) {
		pathcheck.Mentions(t, "the row "+c.Name, c.Command)
		for _, tool := range c.Needs {
			pathcheck.Mentions(t, "the probe of "+tool.Name, tool.Probe)
		}
	}
}
