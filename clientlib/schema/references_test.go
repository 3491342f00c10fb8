package schema

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestReferenceLimits(t *testing.T) {
	for _, c := range []struct {
		width, depth, size int
		exceeded           string
	}{
		{100, 10, 1, ""}, {101, 1, 1, "101 direct"}, {91, 11, 1, "more than 1000"},
		{2, 32, 1, ""}, {2, 33, 1, "32 levels"}, {16, 1, 1 << 20, ""}, {17, 1, 1 << 20, "16 MiB"},
	} {
		// Each schema references all schemas of the next level.
		levels, text, lookups := make([][]Reference, c.depth+1), strings.Repeat("x", c.size), 0
		for i := range c.depth * c.width {
			levels[i/c.width] = append(levels[i/c.width], Reference{Name: fmt.Sprint(i), Version: i / c.width})
		}
		lookup := func(ref Reference) (string, []Reference, error) {
			lookups++
			return text, levels[ref.Version+1], nil
		}
		imports, err := ResolveImports(levels[0], true, lookup)
		if err != nil || lookups != c.width*c.depth || imports[0].Name != levels[c.depth-1][0].Name {
			t.Fatalf("%v, stored: %d lookups, %v", c, lookups, err)
		}
		_, err = ResolveImports(levels[0], false, lookup)
		if errors.Is(err, ErrLimit) != (c.exceeded != "") || !strings.Contains(fmt.Sprint(err), c.exceeded) {
			t.Errorf("%v: %v", c, err)
		}
	}
}
