package cache

// fetchHeads reads the heads of large maps, which nearly all of their commands need, in all of them one level at a time.
func (w *stages) fetchHeads(all []staged) {
	n := 0
	for i := range all {
		e := &all[i]
		if (item{s: e.place}).kind() == kindMap && e.d.st.containers.LookupLast(&w.ways[n], e.d.st.value(e.place)) {
			n++
		}
	}
	for n > 1 {
		ways := w.ways[:n]
		w.fetchBlocks(ways)
		for i := range ways {
			ways[i].ReadLast()
		}
		for i := range ways {
			ways[i].Touch()
		}
		for i := n - 1; i >= 0; i-- {
			if !ways[i].DescendLast() {
				if n--; i != n {
					ways[i] = ways[n]
				}
			}
		}
	}
}
