package node

import "duva/cache"

// entrySlack is more than an entry has beside a single command, without the words for origins.
const entrySlack = 1 << 10

// tooLong reports whether an entry cannot have a command or transaction of this length. Nodes that know only the levels below markedLevel
// refuse an entry of more than cache.MaxReplicated bytes, so there the rest of the entry counts, too.
func (f *front) tooLong(length int) bool {
	if f.terms.level < markedLevel {
		length += entryHeader + len(f.words)
	}
	return length > cache.MaxReplicated
}
