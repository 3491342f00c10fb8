package admin

import (
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"odradek/disk/archive"
	"odradek/internal/base/input/quantity"
	"odradek/internal/base/weborigin"
	"odradek/node/recorder"
)

// recordingSource gives downloads access to the directory with the flight recorder's files.
type recordingSource struct {
	dir    atomic.Pointer[string] // nil if the recorder is disabled
	saving sync.Mutex
}

// downloadTimeout is how long a client may take to download a recording.
const downloadTimeout = 15 * time.Minute

// Recording sets the directory that /debug/recording reads.
func (s *Server) Recording(o recorder.Options) {
	if s != nil && o.MaxBytes > 0 {
		s.ring.dir.Store(&o.Dir)
	}
}

// serveRecording responds with the flight recording, or its most recent part, as one file. A recording names every
// topic, group and client, so remote clients get it only if the listener requires authentication.
func (s *Server) serveRecording(w http.ResponseWriter, r *http.Request) {
	dir, last := s.ring.dir.Load(), time.Duration(0)
	var err error
	if given := r.URL.Query().Get("last"); given != "" {
		last, err = quantity.ParseDuration(given)
	}
	switch {
	case s.strangers.Load() == nil && !(weborigin.Loopback(r.RemoteAddr) && weborigin.Direct(r)):
		http.Error(w,
			"remote clients must authenticate to download the flight recording; set admin.token.file on the node",
			http.StatusForbidden)
	case dir == nil:
		http.Error(w, "the flight recorder is disabled on this node: recorder.max.bytes is 0", http.StatusNotFound)
	case err != nil || last < 0:
		http.Error(w, "the parameter last must be a duration, such as 15m", http.StatusBadRequest)
	case !s.ring.saving.TryLock():
		http.Error(w, "another download of the flight recording is in progress; try again later",
			http.StatusTooManyRequests)
	default:
		defer s.ring.saving.Unlock()
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(downloadTimeout))
		w.Header().Set("Content-Type", "application/octet-stream")
		out := &trackingWriter{ResponseWriter: w}
		if err := archive.SaveOwn(out, *dir, last); err != nil && out.started {
			panic(http.ErrAbortHandler) // Abort, so that the client does not take a partial file as complete.
		} else if err != nil {
			http.Error(w, "no flight recording is available; see the node's log for the reason", http.StatusNotFound)
		}
	}
}

// trackingWriter records whether the response body has started.
type trackingWriter struct {
	http.ResponseWriter
	started bool
}

func (c *trackingWriter) Write(p []byte) (int, error) {
	c.started = true
	return c.ResponseWriter.Write(p)
}
