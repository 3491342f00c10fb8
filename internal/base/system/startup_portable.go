//go:build !linux || portable

package system

// ReleaseStartupPages does nothing, because only Linux reports which pages of the executable are unmodified.
func ReleaseStartupPages() {}
