// Package memstore is an object store in memory, for tests and for the simulator. Start reading at Store.
package memstore

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"odradek/disk/object"
)

// Store implements object.Store. Its listings are never stale.
type Store struct {
	// PageSize is the largest number of objects that List returns.
	PageSize int

	mu      sync.Mutex
	keys    []string // ascending
	objects map[string][]byte
}

// New returns an empty store.
func New() *Store { return &Store{PageSize: 1000, objects: map[string][]byte{}} }

// Keys returns the keys of all objects in ascending order.
func (s *Store) Keys() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.keys)
}

// Bytes returns an object without copying it. Copies of the object share these bytes, so change it only with Set.
func (s *Store) Bytes(key string) (data []byte, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	data, ok = s.objects[key]
	return data, ok
}

// Set stores an object. The store keeps data.
func (s *Store) Set(key string, data []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i, found := slices.BinarySearch(s.keys, key); !found {
		s.keys = slices.Insert(s.keys, i, key)
	}
	s.objects[key] = data
}

// Remove removes an object, if it exists.
func (s *Store) Remove(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i, found := slices.BinarySearch(s.keys, key); found {
		s.keys = slices.Delete(s.keys, i, i+1)
	}
	delete(s.objects, key)
}

// Put implements object.Store.
func (s *Store) Put(_ context.Context, key string, body io.ReaderAt, size int64) error {
	data := make([]byte, size)
	if _, err := io.ReadFull(io.NewSectionReader(body, 0, size), data); err != nil {
		return fmt.Errorf("PUT %s: %w", key, err)
	}
	s.Set(key, data)
	return nil
}

// Create implements object.Creator.
func (s *Store) Create(_ context.Context, key string, body io.ReaderAt, size int64) error {
	data := make([]byte, size)
	if _, err := io.ReadFull(io.NewSectionReader(body, 0, size), data); err != nil {
		return fmt.Errorf("PUT %s: %w", key, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	i, found := slices.BinarySearch(s.keys, key)
	if found {
		return fmt.Errorf("PUT %s: %w", key, object.ErrExists)
	}
	s.keys, s.objects[key] = slices.Insert(s.keys, i, key), data
	return nil
}

// Get implements object.Store.
func (s *Store) Get(_ context.Context, key string, offset, length int64, dst []byte) ([]byte, error) {
	data, ok := s.Bytes(key)
	if !ok {
		return dst, fmt.Errorf("GET %s: %w", key, object.ErrNotFound)
	}
	data = data[min(offset, int64(len(data))):]
	if length >= 0 {
		data = data[:min(length, int64(len(data)))]
	}
	return append(dst, data...), nil
}

// List implements object.Store.
func (s *Store) List(_ context.Context, prefix, after string, dirs bool) ([]object.Info, bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var page []object.Info
	first, _ := slices.BinarySearch(s.keys, max(prefix, after))
	for _, key := range s.keys[first:] {
		rest, ok := strings.CutPrefix(key, prefix)
		if !ok {
			break
		}
		info := object.Info{Key: key, Size: int64(len(s.objects[key]))}
		if slash := strings.IndexByte(rest, '/'); dirs && slash >= 0 {
			info = object.Info{Key: prefix + rest[:slash+1]}
		}
		if info.Key <= after {
			continue
		}
		if len(page) == s.PageSize {
			return page, true, nil
		}
		page, after = append(page, info), info.Key
	}
	return page, false, nil
}

// Delete implements object.Store.
func (s *Store) Delete(_ context.Context, key string) error {
	s.Remove(key)
	return nil
}

// Copy implements object.Store.
func (s *Store) Copy(_ context.Context, from, to string) error {
	data, ok := s.Bytes(from)
	if !ok {
		return fmt.Errorf("COPY %s: %w", from, object.ErrNotFound)
	}
	s.Set(to, data)
	return nil
}
