package compaction

import (
	"bytes"
	"encoding/binary"
	"time"

	"golang.org/x/sys/unix"
)

// Step is an operation on a file of the log that is being compacted.
type Step struct {
	At   time.Time
	What string // "made", "renamed" or "removed"
	File string
}

// watcher records the file operations in a directory with inotify.
type watcher struct {
	fd    int
	stop  chan struct{}
	steps chan []Step
}

var stepNames = map[uint32]string{unix.IN_CREATE: "made", unix.IN_MOVED_TO: "renamed", unix.IN_DELETE: "removed"}

func watch(dir string) (*watcher, error) {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return nil, err
	}
	if _, err := unix.InotifyAddWatch(fd, dir, unix.IN_CREATE|unix.IN_MOVED_TO|unix.IN_DELETE); err != nil {
		_ = unix.Close(fd)
		return nil, err
	}
	w := &watcher{fd: fd, stop: make(chan struct{}), steps: make(chan []Step, 1)}
	go w.run()
	return w, nil
}

// run reads events until the watcher is stopped, and then drains the remaining ones.
func (w *watcher) run() {
	var all []Step
	buf := make([]byte, 64<<10)
	for last := false; ; {
		n, err := unix.Read(w.fd, buf)
		if err == nil && n > 0 {
			all = appendSteps(all, buf[:n], time.Now())
			continue
		}
		if last || err != unix.EAGAIN && err != unix.EINTR {
			w.steps <- all
			return
		}
		select {
		case <-w.stop:
			last = true
		case <-time.After(time.Millisecond):
		}
	}
}

// appendSteps parses inotify events. Each has a 16-byte header (watch, mask, cookie and length) and a zero-padded name.
func appendSteps(all []Step, events []byte, at time.Time) []Step {
	for len(events) >= unix.SizeofInotifyEvent {
		mask, size := binary.NativeEndian.Uint32(events[4:]), int(binary.NativeEndian.Uint32(events[12:]))
		name, _, _ := bytes.Cut(events[unix.SizeofInotifyEvent:unix.SizeofInotifyEvent+size], []byte{0})
		if what, ok := stepNames[mask]; ok {
			all = append(all, Step{at, what, string(name)})
		}
		events = events[unix.SizeofInotifyEvent+size:]
	}
	return all
}

func (w *watcher) end() []Step {
	close(w.stop)
	all := <-w.steps
	_ = unix.Close(w.fd)
	return all
}
