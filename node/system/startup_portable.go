//go:build !linux || portable

package system

// ReleaseStartupPages has nothing to do: only Linux tells which pages of the executable are unmodified.
func ReleaseStartupPages() {}
