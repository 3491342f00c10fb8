package sim

import (
	"fmt"
	"strings"

	"odradek/core/image"
	"odradek/sim/oracle"
)

// When the last reader has gone, and before the nodes stop, all must be at rest: nothing waits for anybody, every replica has the same records, and no file lies about that
// nobody knows. What lingers does no harm in a minute; in a month it does.

const (
	quietLook  = 200 * Millisecond
	quietBound = 40 * Second // longer than any client's request may wait for its time
)

// growQuiet ends all clients.
func (w *run) growQuiet() {
	w.quietSince = w.now
	w.stopClients()
	w.after(quietLook, event{kind: evQuiet})
}

// unnamed tells of a controller that a broker does not know as it is now: tools list them by what is registered.
func (w *run) unnamed() string {
	for _, v := range w.voters() {
		if v.p.core.released() && w.opt.firstLevels()[0].From < image.MetadataVersionControllers {
			continue // it may have been refused, and does not ask again
		}
		for _, n := range w.nodes {
			if im := n.p.view.Image; im == nil || im.Feature(image.MetadataVersion) < image.MetadataVersionControllers {
				continue
			}
			found := false
			for r := range n.p.view.Image.Controllers() {
				found = found || r.ControllerID == v.self() && r.IncarnationID == v.p.incarnation
			}
			if !found {
				return n.name + " does not know the controller " + v.name + "; "
			}
		}
	}
	return ""
}

// checkQuiet goes on to the end when everything is at rest (L6).
func (w *run) checkQuiet() {
	if w.phase != phaseQuiet || w.failure != nil {
		return
	}
	waits := ""
	for _, n := range w.nodes {
		if !n.serving() && !(n.p != nil && n.p.booted && !w.opt.Nodes[n.id].Broker) {
			waits += n.name + " does not serve; "
			continue
		}
		if list := n.p.core.Waits(); len(list) > 0 {
			waits += n.name + " keeps " + strings.Join(list, ", ") + "; "
		}
		if files := n.logs.Strays(); files != "" && !w.cfg.BlackBox {
			waits += n.name + " keeps files that nobody knows: " + files + "; "
		}
		// Where retention looks seldom nobody can tell.
		looks := n.cfg.RetentionCheckMs*int64(Millisecond) <= int64(quietBound)/4
		looks = looks && !n.p.core.released() // which keeps a last segment without records
		if looks && !w.cfg.BlackBox && w.newest != nil {
			waits += n.logs.DeletedKept(w.newest, coreView{n.p.core})
		}
	}
	if waits == "" && !w.alone() {
		waits = w.unnamed()
	}
	if waits == "" {
		waits = w.differ()
	}
	switch left, misplaced := w.moves.Leftovers(), w.misplaced(); {
	case waits == "" && left == "" && misplaced == "":
		w.enter(phaseStop)
	case misplaced != "" && w.now > w.quietSince+quietBound:
		w.fail(Liveness, "M6", fmt.Sprintf("%s after the last client has gone: %s", w.now-w.quietSince, misplaced))
	case left != "" && w.now > w.quietSince+quietBound:
		w.fail(Liveness, "M5", fmt.Sprintf("%s after the last client has gone: %s", w.now-w.quietSince, left))
	case w.now > w.quietSince+quietBound:
		w.fail(Liveness, "L6", fmt.Sprintf("%s after the last client has gone: %s", w.now-w.quietSince, waits))
	default:
		w.after(quietLook, event{kind: evQuiet})
	}
}

// differ says which replicas do not have the records that their leader has; "": all do.
func (w *run) differ() string {
	if w.alone() || w.cfg.BlackBox || w.newest == nil {
		return ""
	}
	var logs []*oracle.Logs
	var cores []oracle.Core
	for _, n := range w.nodes {
		logs, cores = append(logs, n.logs), append(cores, coreView{n.p.core})
	}
	return oracle.Differ(w.newest, logs, cores)
}
