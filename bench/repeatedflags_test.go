package main

import (
	"testing"

	"odradek/internal/base/input/repeatflag/flagtest"
)

func TestRepeatedFlags(t *testing.T) { flagtest.Run(t, rootCommand, onRepeatedFlag) }
