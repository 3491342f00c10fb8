package testcluster

import (
	"bytes"
	"fmt"
	"os"
	"syscall"
	"time"
)

func apart() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// Hold stops the process where it is, so that it costs nothing, and answers nobody.
func (b *Broker) Hold() error {
	if err := b.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	for range 1000 { // the signal is sent; its threads stop when they come to see it
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", b.cmd.Process.Pid))
		if err != nil {
			return err
		}
		if _, after, ok := bytes.Cut(stat, []byte(") ")); ok && len(after) > 0 && after[0] == 'T' {
			return nil
		}
		time.Sleep(time.Millisecond)
	}
	return fmt.Errorf("%s does not stand still", b.Name)
}

// Release lets it go on.
func (b *Broker) Release() error { return b.Signal(syscall.SIGCONT) }
