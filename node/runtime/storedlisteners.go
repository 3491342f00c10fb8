package runtime

import (
	"bytes"
	"path"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/core/stream"
	"odradek/disk/vfs"
)

// checkStaticListeners returns the error of a listener whose static settings are unusable, unless dynamic properties
// may replace them. In that case the node starts, and fails only if the committed metadata does not replace those
// settings.
func (n *Node) checkStaticListeners(dirs []vfs.FS) error {
	for _, p := range n.guard.sorted() {
		if p.broken == nil {
			continue
		}
		// The node needs its controller listeners to get the metadata.
		ofBroker := slices.Contains(n.cfg.Listeners, p.spec.Listener)
		if !ofBroker || len(dirs) == 0 || !metadataMentions(dirs[0], config.ListenerPrefix(p.spec.Name)) {
			return p.broken
		}
	}
	return nil
}

// metadataMentions reports whether the metadata log or one of its snapshots contains a text. Metadata is never
// compressed, so this finds the names of dynamic properties before recovery has run.
func metadataMentions(fs vfs.FS, text string) bool {
	const dir = stream.MetadataName + "-0"
	names, _ := fs.List(dir)
	return slices.ContainsFunc(names, func(name string) bool {
		isMetadata := strings.HasSuffix(name, ".log") || strings.HasSuffix(name, ".checkpoint")
		return isMetadata && fileContains(fs, path.Join(dir, name), []byte(text))
	})
}

func fileContains(fs vfs.FS, name string, text []byte) bool {
	const step = 1 << 20
	file, err := fs.Open(name)
	if err != nil {
		return false
	}
	defer file.Close()
	window := make([]byte, step+len(text))
	for offset := int64(0); err == nil; offset += step {
		var size int
		if size, err = file.ReadAt(window, offset); bytes.Contains(window[:size], text) {
			return true
		}
	}
	return false
}
