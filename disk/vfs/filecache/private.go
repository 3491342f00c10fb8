package filecache

import (
	"errors"

	"odradek/disk/vfs"
)

// MapPrivate implements vfs.PrivateMapper. The mapping counts toward Limits.Maps.
func (f *File) MapPrivate(length int64) (vfs.PrivateMapping, error) {
	under, err := f.use(false)
	if err != nil {
		return nil, err
	}
	defer f.done()
	mapper, ok := under.(vfs.PrivateMapper)
	if !ok {
		return nil, errors.ErrUnsupported
	}
	if err := f.fs.countMapping(); err != nil {
		return nil, err
	}
	m, err := mapper.MapPrivate(length)
	if err != nil {
		f.fs.maps.Add(-1)
		return nil, err
	}
	return &privateMapping{mapping{Mapping: m, fs: f.fs}, m}, nil
}

type privateMapping struct {
	mapping
	private vfs.PrivateMapping
}

func (m *privateMapping) Release(before int64) { m.private.Release(before) }
