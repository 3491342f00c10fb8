package relocate

import (
	"strconv"

	"odradek/core/stream"
)

// Partition is named as clients name it: its topic may not be known here yet.
type Partition struct {
	Topic  string
	Number int32
}

// wishesMost bounds the wishes that are kept. Who asks for a replica that is not here asks again
// until it is: then it moves like any other.
const wishesMost = 100_000

// Wish keeps in mind where a replica is to lie that cannot begin to move now.
func (s *Moves) Wish(p Partition, dir stream.DirID) {
	if s.wishes == nil || len(s.wishes) >= wishesMost {
		s.wishes = map[Partition]stream.DirID{}
	}
	s.wishes[p] = dir
}

// Wished returns that directory.
func (s *Moves) Wished(p Partition) (stream.DirID, bool) {
	dir, ok := s.wishes[p]
	return dir, ok
}

// Forget ends a wish.
func (s *Moves) Forget(p Partition) { delete(s.wishes, p) }

// Fits reports whether the folder of a copy can have its name, of 255 bytes at most:
// <topic>-<number>.<32 hex>-future.
func (p Partition) Fits() bool {
	return len(p.Topic)+len("-")+len(strconv.Itoa(int(p.Number)))+len(".")+32+len("-future") <= 255
}
