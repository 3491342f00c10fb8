package admin

import (
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"odradek/disk/archive"
	"odradek/internal/input/quantity"
	"odradek/node/recorder"
	"odradek/node/weborigin"
)

// ring is the flight recorder's, for who saves it.
type ring struct {
	dir    atomic.Pointer[string] // nil: there is none
	saving sync.Mutex
}

// saveMost is how long a client may take to get a recording.
const saveMost = 15 * time.Minute

// Recording says where /debug/recording reads.
func (s *Server) Recording(o recorder.Options) {
	if s != nil && o.MaxBytes > 0 {
		s.ring.dir.Store(&o.Dir)
	}
}

// serveRecording answers with the ring, or the last of it, as one file. It names every topic, group and
// client, so other machines get it only where they have had to log in.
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
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(saveMost))
		w.Header().Set("Content-Type", "application/octet-stream")
		out := &counted{ResponseWriter: w}
		if err := archive.SaveOwn(out, *dir, last); err != nil && out.begun {
			panic(http.ErrAbortHandler) // the client must not take half for all
		} else if err != nil {
			http.Error(w, "no flight recording is available; see the node's log for the reason", http.StatusNotFound)
		}
	}
}

// counted knows whether an answer has begun.
type counted struct {
	http.ResponseWriter
	begun bool
}

func (c *counted) Write(p []byte) (int, error) {
	c.begun = true
	return c.ResponseWriter.Write(p)
}
