//go:build !race

package odradektest

const raced = false
