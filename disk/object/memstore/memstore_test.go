package memstore

import (
	"errors"
	"strings"
	"testing"

	"odradek/disk/object"
)

func TestCreateKeepsAnExistingObject(t *testing.T) {
	s := New()
	first := s.Create(t.Context(), "key", strings.NewReader("a"), 1)
	second := s.Create(t.Context(), "key", strings.NewReader("b"), 1)
	if data, _ := s.Bytes("key"); first != nil || !errors.Is(second, object.ErrExists) || string(data) != "a" {
		t.Errorf("got %v, %v and %q", first, second, data)
	}
}
