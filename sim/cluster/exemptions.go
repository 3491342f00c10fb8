package cluster

import "odradek/sim/mark"

// Exempt returns applies and, if it is true, counts the use of the exemption. Call it last, when a check would
// otherwise fail.
func (w *World) Exempt(applies bool, exemption mark.Mark) bool {
	if applies {
		w.Reach(exemption)
	}
	return applies
}
