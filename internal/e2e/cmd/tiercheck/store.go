package tiercheck

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"odradek/disk/object/storetest"
)

// objectStore is SeaweedFS behind a fault proxy, or else a directory.
type objectStore struct {
	server *storetest.SeaweedFS
	proxy  *storetest.Proxy
	dir    string
}

// startStore starts a store that is stopped until ready is called. The server's warm-up then overlaps with other work.
func startStore(dir string, files bool) (*objectStore, error) {
	storetest.UseCredentials(func(name, value string) { _ = os.Setenv(name, value) }) // the names are valid
	s := &objectStore{dir: filepath.Join(dir, "store")}
	var err error
	if !files {
		s.server, err = storetest.StartSeaweedFS(s.dir)
	}
	if errors.Is(err, storetest.ErrNoSeaweedFS) {
		fmt.Printf("using file:// instead of S3: %v\n", err)
		err = nil
	}
	if err == nil && s.server != nil {
		s.proxy, err = storetest.StartProxy(s.server.Endpoint)
	} else if err == nil {
		err = os.Mkdir(s.dir, 0o777)
	}
	if err == nil {
		err = s.set(storetest.Stopped)
	}
	return s, err
}

func (s *objectStore) ready(ctx context.Context) error {
	if s.server != nil {
		if err := s.server.Ready(ctx); err != nil {
			return err
		}
	}
	return s.set(storetest.Healthy)
}

func (s *objectStore) url(prefix string) string {
	if s.server == nil {
		return "file://" + filepath.Join(s.dir, prefix)
	}
	return storetest.URL(s.proxy.Endpoint, prefix)
}

// set injects a fault. A directory has only one, for Stopped and Hanging: a file takes its place.
func (s *objectStore) set(fault storetest.Fault) error {
	if s.server != nil {
		return s.proxy.Set(fault)
	}
	hidden := s.dir + ".hidden"
	_, err := os.Stat(hidden)
	switch up := errors.Is(err, fs.ErrNotExist); {
	case up && isOutage(fault):
		if err := os.Rename(s.dir, hidden); err != nil {
			return err
		}
		return os.WriteFile(s.dir, nil, 0o666)
	case !up && !isOutage(fault):
		return errors.Join(os.Remove(s.dir), os.Rename(hidden, s.dir))
	}
	return nil
}

// isOutage reports whether no request succeeds during a fault.
func isOutage(fault storetest.Fault) bool {
	return fault == storetest.Stopped || fault == storetest.Hanging
}

// outageCause is part of the error that a broker reports while the store is stopped.
func (s *objectStore) outageCause() string {
	if s.server == nil {
		return "not a directory"
	}
	return "connection refused"
}

func (s *objectStore) stop() {
	if s.proxy != nil {
		_ = s.proxy.Set(storetest.Stopped) // stopping cannot fail
	}
	if s.server != nil {
		s.server.Stop()
	}
}
