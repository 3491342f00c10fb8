//go:build !linux

package freeport

func reserve(int) bool { return true }
