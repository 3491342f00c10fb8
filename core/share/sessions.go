package share

import (
	"math"
	"slices"

	"odradek/core/errcode"
	"odradek/core/stream"
)

// These session epochs open and close a session.
const (
	OpenEpoch  = 0
	CloseEpoch = -1
)

// SessionKey identifies a share session.
type SessionKey struct{ Group, Member string }

// Session is the set of partitions that a member fetches from this broker.
type Session struct {
	SessionKey
	Parts []Part // sorted by ID
	conn  uint64 // the connection that opened the session
	epoch int32  // the expected epoch of the next request
}

// Part is a partition of a session.
type Part struct {
	ID     stream.ID
	Listed bool // a response has included the partition without an error since it was added or last failed
	Failed bool // the last response that included the partition reported an error for it
}

// Sessions holds the share sessions of a broker. The zero value is ready to use.
type Sessions struct {
	byKey  map[SessionKey]*Session
	byConn map[uint64][]*Session
	parts  int
}

// Len returns the number of sessions and of their partitions.
func (c *Sessions) Len() (sessions, partitions int) { return len(c.byKey), c.parts }

// Open starts a session without partitions. If the member already has a session, Open empties it and moves it to the
// given connection. Open returns nil if the broker already has limit other sessions.
func (c *Sessions) Open(key SessionKey, conn uint64, limit int) (s *Session, created bool) {
	if s = c.byKey[key]; s != nil {
		c.Close(s)
	} else if len(c.byKey) >= limit {
		return nil, false
	} else {
		s, created = &Session{SessionKey: key}, true
	}
	if c.byKey == nil {
		c.byKey, c.byConn = map[SessionKey]*Session{}, map[uint64][]*Session{}
	}
	s.conn, s.epoch = conn, 1
	c.byKey[key], c.byConn[conn] = s, append(c.byConn[conn], s)
	return s, created
}

// Continue returns the session of a request that does not open one, and advances its epoch.
func (c *Sessions) Continue(key SessionKey, epoch int32) (*Session, errcode.Code) {
	s := c.byKey[key]
	switch {
	case epoch == OpenEpoch:
		return nil, errcode.InvalidShareSessionEpoch
	case s == nil:
		return nil, errcode.ShareSessionNotFound
	case epoch == CloseEpoch:
	case epoch != s.epoch:
		return nil, errcode.InvalidShareSessionEpoch
	default:
		s.epoch = epoch%math.MaxInt32 + 1
	}
	return s, errcode.None
}

// Update adds the partitions in add to a session, and then removes those in forget. It sorts forget in place.
func (c *Sessions) Update(s *Session, add, forget []stream.ID) {
	before := len(s.Parts)
	for _, id := range add {
		_, known := slices.BinarySearchFunc(s.Parts[:before], id,
			func(p Part, id stream.ID) int { return p.ID.Compare(id) })
		if !known {
			s.Parts = append(s.Parts, Part{ID: id})
		}
	}
	if len(s.Parts) > before {
		slices.SortFunc(s.Parts, func(a, b Part) int { return a.ID.Compare(b.ID) })
		s.Parts = slices.Compact(s.Parts)
	}
	if len(forget) > 0 {
		slices.SortFunc(forget, stream.ID.Compare)
		s.Parts = slices.DeleteFunc(s.Parts, func(p Part) bool {
			_, found := slices.BinarySearchFunc(forget, p.ID, stream.ID.Compare)
			return found
		})
	}
	c.parts += len(s.Parts) - before
}

// Close removes a session.
func (c *Sessions) Close(s *Session) {
	delete(c.byKey, s.SessionKey)
	c.parts, s.Parts = c.parts-len(s.Parts), nil
	others := slices.DeleteFunc(c.byConn[s.conn], func(other *Session) bool { return other == s })
	if c.byConn[s.conn] = others; len(others) == 0 {
		delete(c.byConn, s.conn)
	}
}

// OfConn returns the sessions that end when a connection closes.
func (c *Sessions) OfConn(conn uint64) []*Session { return slices.Clone(c.byConn[conn]) }
