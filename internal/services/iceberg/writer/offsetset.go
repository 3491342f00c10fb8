package writer

const pageOffsets = 1 << 14

// offsetSet is a bitmap whose full pages take almost no memory.
type offsetSet map[int64]*offsetPage

type offsetPage struct {
	count int
	words []uint64 // nil once the page is full
}

func (s offsetSet) has(offset int64) bool {
	page, i := s[offset/pageOffsets], offset%pageOffsets
	return page != nil && (page.words == nil || page.words[i/64]&(1<<(i%64)) != 0)
}

// add adds the offsets from from up to, but not including, to.
func (s offsetSet) add(from, to int64) {
	for offset := s.firstAbsent(from, to); offset < to; offset = s.firstAbsent(offset+1, to) {
		page, i := s[offset/pageOffsets], offset%pageOffsets
		if i == 0 && to-offset >= pageOffsets {
			s[offset/pageOffsets] = &offsetPage{}
			continue
		}
		if page == nil {
			page = &offsetPage{words: make([]uint64, pageOffsets/64)}
			s[offset/pageOffsets] = page
		}
		page.words[i/64] |= 1 << (i % 64)
		page.count++
		if page.count == pageOffsets {
			page.words = nil
		}
	}
}

// firstAbsent returns the lowest offset of a range that is not in the set, or else the end of the range.
func (s offsetSet) firstAbsent(from, to int64) int64 {
	for ; from < to && s.has(from); from++ {
		if s[from/pageOffsets].words == nil {
			from |= pageOffsets - 1
		}
	}
	return min(from, to)
}
