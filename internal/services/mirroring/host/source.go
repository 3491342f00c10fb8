package host

import (
	"cmp"
	"context"
	"errors"
	"os"
	"sync"
	"time"

	"odradek/clientlib"
	"odradek/core/mirror"
	"odradek/internal/services/mirroring"
)

// clientID identifies a mirror in the logs and quotas of both clusters.
const clientID = "odradek-mirror"

const (
	// checkInterval is how often the source's client properties file is checked for changes.
	checkInterval = time.Second
	// reloadInterval is how often the file is reloaded while the mirror is failing, because a keystore that it names
	// may have changed.
	reloadInterval = 30 * time.Second
)

// source holds the client for a source cluster, and replaces it when the client properties file changes.
type source struct {
	path string
	read func(path string) (clientlib.Config, error)

	mu      sync.Mutex
	current *clientlib.Client // nil if err is set
	err     error
	file    os.FileInfo
	checked time.Time
	age     func() time.Duration // of current, without its transfers, which a reload would interrupt
}

func (s *source) client(failing bool) (*clientlib.Client, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.checked) < checkInterval {
		return s.current, s.err
	}
	s.checked = time.Now()
	file, err := os.Stat(s.path)
	if err == nil && s.current != nil && os.SameFile(file, s.file) && file.ModTime().Equal(s.file.ModTime()) &&
		file.Size() == s.file.Size() && (!failing || s.age() < reloadInterval) {
		return s.current, nil
	}
	if s.current != nil {
		s.current.Close()
	}
	s.current, s.file = nil, file
	cfg, err := s.read(s.path)
	if s.err = err; err == nil {
		cfg.ClientID, cfg.Timeout = cmp.Or(cfg.ClientID, clientID), time.Minute
		s.current, s.err = clientlib.New(cfg)
	}
	if s.err == nil {
		s.age = s.current.Stopwatch()
	}
	return s.current, s.err
}

func (s *source) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current != nil {
		s.current.Close()
	}
}

const (
	// maxProbes bounds the probes that are running or remembered.
	maxProbes = 64
	// probeRetention is how long a probe is kept after its latest request.
	probeRetention = 10 * time.Second
)

// probe is one test of the connection to a source cluster. Service.mu guards its fields.
type probe struct {
	lastRequested   time.Time
	done            bool
	sourceClusterID string
	err             error
}

// probe starts a probe, or adds its result to the response. The caller holds mu.
func (s *Service) probe(req *mirror.DescribeRequest, resp *mirror.DescribeResponse) {
	for id, p := range s.probes {
		if p.done && time.Since(p.lastRequested) > probeRetention && id != req.Probe {
			delete(s.probes, id)
		}
	}
	if err := errors.Join(mirror.CheckName(req.Name), req.Spec.Check()); err != nil {
		mirroring.SetProbe(resp, "", err)
		return
	}
	p := s.probes[req.Probe]
	if p == nil && (len(s.probes) >= maxProbes || s.ctx.Err() != nil) {
		return // the client will retry
	}
	if p == nil {
		p = &probe{}
		s.probes[req.Probe] = p
		s.running.Go(func() {
			id, err := s.testSource(s.ctx, req.Name, req.Spec)
			s.mu.Lock()
			defer s.mu.Unlock()
			p.done, p.sourceClusterID, p.err = true, id, err
		})
	}
	if p.lastRequested = time.Now(); p.done {
		mirroring.SetProbe(resp, p.sourceClusterID, p.err)
	}
}

func (s *Service) testSource(ctx context.Context, name string, spec mirror.Spec) (id string, err error) {
	from := &source{path: s.sourceFile(name), read: s.broker.ReadSource}
	defer from.close()
	client, err := from.client(false)
	if err != nil {
		return "", err
	}
	img := s.broker.Image()
	has := func(topic string) bool {
		t, ok := img.Topic(topic)
		return ok && img.Mirrored(t.ID) != nil && img.Mirrored(t.ID).Mirror == name
	}
	err = Run(ctx, nil, client, mirroring.Options{}, func(session *mirroring.Session) error {
		id, err = mirroring.Probe(session, &spec, has)
		return err
	})
	return id, err
}
