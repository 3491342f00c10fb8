//go:build !linux

package writepath

import "errors"

func disableAIO() error       { return errors.ErrUnsupported }
func disableDirectIO() error  { return errors.ErrUnsupported }
func disableHugePages() error { return errors.ErrUnsupported }
