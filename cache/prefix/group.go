package prefix

// Groups is the number of distinct values that Smallness.Group returns.
const Groups = 6

// Group returns a key's group number. Each of the largest prefixes has its own number, and all other keys get 0. A
// prefix keeps its number for as long as possible, because the eviction policy learns what each number means.
func (s *Smallness) Group(key []byte) int { return int(s.groups[s.table.Find(key)]) }

// regroup assigns groups to the largest prefixes. A prefix loses its group only to one that is more than twice as
// large.
func (c *Census) regroup() {
	var holders [Groups]*class
	for i := range c.classes {
		holders[c.classes[i].group] = &c.classes[i]
	}
	bytes := func(k *class) float64 {
		if k == nil {
			return 0
		}
		return k.EvictableBytes
	}
	for i := Rest + 1; i < len(c.classes); i++ {
		k, weakest := &c.classes[i], 1
		for group := 2; group < Groups; group++ {
			if bytes(holders[group]) < bytes(holders[weakest]) {
				weakest = group
			}
		}
		if k.group != 0 || bytes(k) <= 2*bytes(holders[weakest]) {
			continue
		}
		if former := holders[weakest]; former != nil {
			former.group = 0
		}
		k.group, holders[weakest] = weakest, k
	}
}
