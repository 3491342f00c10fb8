package testcluster

import (
	"bytes"
	"fmt"
	"os"
	"syscall"
	"time"
)

func processAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// Hold suspends the process with SIGSTOP, so that it uses no CPU and responds to nothing.
func (b *Broker) Hold() error {
	if err := b.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	for range 1000 { // The signal is asynchronous, so wait until the process has stopped.
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", b.cmd.Process.Pid))
		if err != nil {
			return err
		}
		if _, after, ok := bytes.Cut(stat, []byte(") ")); ok && len(after) > 0 && after[0] == 'T' {
			return nil
		}
		time.Sleep(time.Millisecond)
	}
	return fmt.Errorf("%s did not stop after SIGSTOP", b.Name)
}

// Release resumes a suspended process.
func (b *Broker) Release() error { return b.Signal(syscall.SIGCONT) }
