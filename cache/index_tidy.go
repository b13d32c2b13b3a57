package cache

import "duva/cache/search"

// TidyIndexes runs one slice of sorting the indexes' vectors into cells, and reports whether more remain. Building an
// index leaves that work for later. Searches don't wait for it, but are faster after it.
func (s *Space) TidyIndexes() (more bool) {
	for _, st := range s.stores {
		if st.indexes != nil && st.indexes.tidySlice() {
			return true
		}
	}
	return false
}

func (ix *indexes) tidySlice() (more bool) {
	ix.source.now = 0
	left := search.SliceWork
	for _, x := range ix.all {
		for _, p := range x.parts {
			for p != nil {
				work := p.Tidy(&ix.reader)
				if work == 0 {
					break
				}
				ix.recount(p)
				if left -= work; left <= 0 {
					return true
				}
			}
		}
	}
	return false
}
