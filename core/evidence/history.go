// Package evidence defines the data that nodes store and exchange to detect outdated state, such as a restored backup,
// a disk snapshot or a wiped disk. On the network, this data uses only tagged fields and feature names, which Apache
// Kafka and earlier releases ignore. Decision 36 explains the design.
//
// See design records 36 and 77.
package evidence

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"

	"odradek/core/record"
)

// HistoryFile is in the root of each log directory. It holds a History as text.
const HistoryFile = "odradek-incarnations"

// keptIncarnations is the number of incarnations that a history keeps after a registration. The history has space for
// the same number of processes that exit before they register.
const keptIncarnations = 32

// History lists the processes that have used a log directory. A process adds its incarnation ID before it registers, so
// a directory that lacks the registered incarnation is an outdated copy.
type History struct {
	Incarnations []record.UUID // oldest first
	// MetadataEnd is an offset up to which the node's metadata log was committed and durable.
	MetadataEnd record.Offset
	// Unverified is set at the first start after a crash, and stays set until the replicas have been compared with
	// their peers. The directory is known to be at least as recent as the metadata offset Since.
	Unverified bool
	Since      record.Offset
	// LastEpochs describes the logs at the last clean shutdown. Until the next start has confirmed that no other
	// process has run since, Stopped is set, and StoppedIn is the broker epoch of that shutdown.
	LastEpochs []LastEpoch
	Stopped    bool
	StoppedIn  int64
	// Roles is complete if TracksRoles is set. An earlier release drops both when it writes the file.
	Roles       Roles
	TracksRoles bool
	// LossAccepted is set in the metadata directory after the operator has chosen its metadata log over a newer one.
	LossAccepted bool
	// CaughtUpWith is set in the metadata directory of a restored or wiped controller that has caught up. It is the
	// registered incarnation that never ran on this disk, and whose records the metadata log has regained.
	CaughtUpWith record.UUID
	// Clock is set in the metadata directory. It is the result of timer.Jumps.Save when the file was written.
	Clock string
}

// ParseHistory reads a history file. It skips lines that it cannot read: a lost line makes a
// directory look older than it is, which is the safe error.
func ParseHistory(text []byte) (h History) {
	roles, sum := Roles{}, uint32(0)
	for line := range strings.Lines(string(text)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		offset, err := strconv.ParseUint(value, 10, 63)
		switch {
		case key == "metadata.end" && err == nil:
			h.MetadataEnd = record.Offset(offset)
		case key == "metadata.end.crc" && offset != uint64(endChecksum(h.MetadataEnd)):
			h.MetadataEnd = 0
		case key == "unverified.since":
			if h.Unverified, h.Since = true, 0; err == nil {
				h.Since = record.Offset(offset)
			}
		case key == "stopped.in":
			h.Stopped, h.StoppedIn = true, int64(offset)
		case key == "last.epoch":
			if e, err := parseLastEpoch(value); err == nil {
				h.LastEpochs = append(h.LastEpochs, e)
			}
		case key == "loss.accepted":
			h.LossAccepted = value == "true"
		case key == "caught.up.with":
			h.CaughtUpWith, _ = record.ParseUUID(value)
		case key == "clock":
			h.Clock = value
		case key == "role":
			roles.parse(value)
			sum = crc32.Update(sum, crc32.IEEETable, []byte(line))
		case key == "roles.crc" && err == nil && offset == uint64(sum):
			if h.TracksRoles = true; len(roles) > 0 {
				h.Roles = roles
			}
		case key == "incarnation":
			if id, err := record.ParseUUID(value); err == nil {
				h.Add(id)
			}
		}
	}
	return h
}

// endChecksum protects MetadataEnd, because a value that is too high looks like a loss of metadata.
func endChecksum(end record.Offset) uint32 { return crc32.ChecksumIEEE(fmt.Append(nil, int64(end))) }

// Append formats the history as the text of its file.
func (h *History) Append(dst []byte) []byte {
	dst = fmt.Appendf(dst, "metadata.end=%d\nmetadata.end.crc=%d\n", h.MetadataEnd, endChecksum(h.MetadataEnd))
	if h.Unverified {
		dst = fmt.Appendf(dst, "unverified.since=%d\n", h.Since)
	}
	for _, id := range h.Incarnations {
		dst = fmt.Appendf(dst, "incarnation=%v\n", id)
	}
	if h.LossAccepted {
		dst = append(dst, "loss.accepted=true\n"...)
	}
	if !h.CaughtUpWith.IsZero() {
		dst = fmt.Appendf(dst, "caught.up.with=%v\n", h.CaughtUpWith)
	}
	if h.Clock != "" {
		dst = fmt.Appendf(dst, "clock=%s\n", h.Clock)
	}
	if h.Stopped {
		dst = fmt.Appendf(dst, "stopped.in=%d\n", h.StoppedIn)
	}
	for _, e := range h.LastEpochs {
		dst = e.append(dst)
	}
	if h.TracksRoles {
		dst = h.Roles.append(dst)
	}
	return dst
}

// Add appends an incarnation. Repeated crashes never evict the last incarnation that registered.
func (h *History) Add(id record.UUID) {
	if len(h.Incarnations) == 2*keptIncarnations {
		h.Incarnations = slices.Delete(h.Incarnations, keptIncarnations, keptIncarnations+1)
	}
	h.Incarnations = append(h.Incarnations, id)
}

// Registered records that the cluster has registered the last incarnation.
func (h *History) Registered(metadataEnd record.Offset) {
	h.Incarnations = h.Incarnations[max(len(h.Incarnations)-keptIncarnations, 0):]
	h.MetadataEnd = metadataEnd
}

// Last returns the latest incarnation, or zero if there is none.
func (h *History) Last() (id record.UUID) {
	if n := len(h.Incarnations); n > 0 {
		id = h.Incarnations[n-1]
	}
	return id
}

// Doubt marks the directory as unverified since a metadata offset, unless an earlier mark remains.
func (h *History) Doubt(since record.Offset) {
	if !h.Unverified || since < h.Since {
		h.Unverified, h.Since = true, since
	}
}
