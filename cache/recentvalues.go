package cache

import "duva/persist/rdb"

// recentValues counts the values of a dict that a dump of rdb.Version cannot hold. The header of a file comes first, so the version has to be
// known before the values are read.
type recentValues struct {
	expiringHashes  int // in which a field has a deadline
	extendedStreams int // that have had state of XNACK or XADD IDMP; metaRaw marks them
}

// version returns the lowest version of a dump that holds the values.
func (n recentValues) version() int {
	switch {
	case n.extendedStreams > 0:
		return rdb.VersionExtended
	case n.expiringHashes > 0:
		return rdb.VersionExpiring
	}
	return rdb.Version
}

// count adds the value of an item to the recentValues of its dict if sign is 1, and removes it if sign is -1.
func (it item) count(sign int) {
	switch it.kind() {
	case KindStream:
		if it.s.meta&metaRaw != 0 {
			it.d.extendedStreams += sign
		}
	case kindExpiringHash:
		if first, _ := it.fieldDeadlines(); first != 0 {
			it.d.expiringHashes += sign
		}
	}
}

// adopt must be called after an item has received a container.
func (it item) adopt() {
	if it.kind() >= KindStream {
		it.count(1)
		it.coverFields()
	}
}

// disown must be called before the container of an item is replaced or passes to another key. The item does not free the elements
// afterwards.
func (it item) disown() {
	if it.kind() >= KindStream {
		it.count(-1)
	}
	it.s.meta &^= metaKind
}
