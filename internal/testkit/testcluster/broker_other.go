//go:build !linux

package testcluster

import (
	"errors"
	"syscall"
)

func processAttributes() *syscall.SysProcAttr { return nil } // A terminal interrupt also stops the child.

var errHold = errors.New("suspending a process is supported only on Linux")

// Hold is not supported on this platform.
func (b *Broker) Hold() error { return errHold }

// Release is not supported on this platform.
func (b *Broker) Release() error { return errHold }
