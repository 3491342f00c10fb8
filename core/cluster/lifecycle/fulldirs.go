package lifecycle

import (
	"slices"

	"odradek/core/controller"
	"odradek/core/image"
)

// fullDirs is this broker's copy of the cluster's list of full log directories.
type fullDirs struct {
	cluster controller.FullDirs
	changed bool
}

// ownFullDirs lists this broker's full directories for its heartbeat.
func (l *Lifecycle) ownFullDirs() (dirs controller.FullDirs) {
	all := true
	candidates := l.logdir.ForPartitions()
	for i := range candidates {
		switch d := &candidates[i]; {
		case d.Failed:
		case d.Full:
			dirs = append(dirs, controller.FullDir{Broker: l.Self, Dir: d.ID})
		default:
			all = false
		}
	}
	if all && dirs != nil {
		dirs = append(dirs, controller.FullDir{Broker: l.Self, Dir: image.DirUnassigned})
	}
	return dirs
}

// FullDirs returns the cluster's full directories, as the active controller last listed them.
func (l *Lifecycle) FullDirs() controller.FullDirs { return l.full.cluster }

// SetFullDirs replaces the list of the cluster's full directories.
func (l *Lifecycle) SetFullDirs(dirs controller.FullDirs) {
	if !slices.Equal(dirs, l.full.cluster) {
		l.full = fullDirs{cluster: slices.Clone(dirs), changed: true}
	}
}

// TakeFullDirsChanged reports whether the list has changed since the last call.
func (l *Lifecycle) TakeFullDirsChanged() bool {
	if !l.full.changed {
		return false
	}
	l.full.changed = false
	return true
}
