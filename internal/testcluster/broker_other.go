//go:build !linux

package testcluster

import (
	"errors"
	"syscall"
)

func apart() *syscall.SysProcAttr { return nil } // so an interrupt in the terminal ends it, too

var errHold = errors.New("processes are held on Linux alone")

// Hold fails.
func (b *Broker) Hold() error { return errHold }

// Release fails.
func (b *Broker) Release() error { return errHold }
