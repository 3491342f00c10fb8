//go:build race

package odradektest

const raceEnabled = true
