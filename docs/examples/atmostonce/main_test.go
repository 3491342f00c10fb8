package main

import (
	"testing"

	"odradek/docs/examples/internal/exampletest"
)

func TestExample(t *testing.T) {
	exampletest.Run(t, run, `Dear Ada, your books are due.
Dear Brendan, your books are due.
Dear Grace, your books are due.
`)
}
