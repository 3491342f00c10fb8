//go:build !race

package odradektest

const raceEnabled = false
