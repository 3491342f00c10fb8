package filecache

// HoldIfOpen is Hold for a caller that must not wait for the disk. It fails if the file would have to be opened again.
func (f *File) HoldIfOpen() (fd uintptr, ok bool) {
	if !f.mu.TryLock() { // another caller may be opening it
		return 0, false
	}
	defer f.mu.Unlock()
	if f.file == nil {
		return 0, false
	}
	if fd, ok = f.file.Hold(); ok {
		f.users++
		f.used = true
	}
	return fd, ok
}
