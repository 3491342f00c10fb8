package mskiam

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"odradek/net/wire"
)

const (
	loadTimeout = time.Minute
	// loadWait is how long a connection attempt waits for keys. It is shorter than the usual connection timeout, whose
	// error would blame the broker.
	loadWait = 2 * time.Second
)

// keyLoad is a request for keys. It outlives the connection attempts that wait for it, so a slow source can finish.
type keyLoad struct {
	done chan struct{}
	err  error // set before done is closed
}

// Prepare loads or renews the keys before a connection is opened. If a renewal fails or is slow, the previous temporary
// keys remain in use until they expire.
func (s *signer) Prepare(ctx context.Context, address string) error {
	load, err := s.startLoad(address)
	if err != nil {
		return configError{err}
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-load.done:
		err = load.err
	case <-time.After(loadWait):
		err = errors.New("their source has not responded yet; check the network access to STS or to the " +
			"credentials endpoint")
	}
	if keys := s.keys.Load(); err == nil || keys != nil && time.Now().Before(keys.Expiration) {
		return nil
	}
	return fmt.Errorf("cannot load the AWS credentials for IAM authentication: %w", err)
}

// startLoad returns the running load, or starts one.
func (s *signer) startLoad(address string) (*keyLoad, error) {
	_, region, err := s.locate(address)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil && s.cache == nil {
		s.cache, err = s.open(region)
	}
	if err == nil && s.load == nil {
		s.load = &keyLoad{done: make(chan struct{})}
		go s.runLoad(s.load)
	}
	return s.load, err
}

func (s *signer) runLoad(load *keyLoad) {
	ctx, cancel := context.WithTimeout(context.Background(), loadTimeout)
	defer cancel()
	keys, err := s.cache.Get(ctx)
	response, _ := errors.AsType[credentials.ErrorResponse](err)
	onlyFile := strings.HasPrefix(s.identity.Source, "file:") && s.identity.Role.ARN == ""
	if err == nil {
		s.keys.Store(&keys)
	} else if onlyFile || response.STSError.Code == "AccessDenied" {
		err = configError{err}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.load, load.err = nil, err
	close(load.done)
}

// configError is an error that ends the client's retries, like a rejected authentication.
type configError struct{ error }

func (configError) Is(target error) bool { return target == wire.ErrRefused }
