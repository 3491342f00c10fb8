// Package stored forwards to odradek/internal/admin/console/stored.
//
// Deprecated: This package is not part of the client library. It only keeps existing programs compiling.
package stored

import "odradek/internal/admin/console/stored"

func Coordinators(topic string) bool {
	return stored.Coordinators(topic)
}

func Record(topic string, key, value []byte) (about string, lines []string) {
	return stored.Record(topic, key, value)
}
