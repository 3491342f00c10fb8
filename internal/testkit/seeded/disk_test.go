package seeded

import (
	"testing"

	"odradek/internal/testkit/pathcheck"
)

// TestNamedFunctionsExist checks the names that mayHoldMutex looks for in the call stack.
func TestNamedFunctionsExist(t *testing.T) {
	pathcheck.Functions(t, "lockFree", "disk/store", lockFree...)
	pathcheck.Functions(t, "mayHoldMutex", "disk/segment/tail", "(*File).WriteOut")
}
