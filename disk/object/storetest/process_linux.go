package storetest

import "syscall"

// endWithParent keeps a server from outliving a test that crashes.
func endWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
