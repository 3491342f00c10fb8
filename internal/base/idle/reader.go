// Package idle lets a blocking reader time out on inactivity, instead of after a fixed time.
package idle

import "io"

// Reader calls Restart whenever bytes arrive. Restart must restart the timeout.
type Reader struct {
	io.Reader
	Restart func()
}

func (r Reader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if n > 0 {
		r.Restart()
	}
	return n, err
}
