package findings

var originInvalidated = rule{id: "origin-invalidated", severity: Warning,
	when: "all keys of an origin were invalidated for one reason 5 times within 30 minutes, last within 10 minutes",
	advice: "Remove the cause that the sentence names, because clients load all their keys again each time. " +
		"For a table, give depends its columns or a query. After you add a new partition in PostgreSQL, run the " +
		"statements of ORIGIN SQL again. Its comments name tables whose changes lack keys.",
	find: func(f *Facts, found func(string, string)) {
		for _, o := range f.Origins {
			if o.Invalidated != "" {
				found(o.Pattern, "All keys of "+o.Pattern+" are invalidated repeatedly, because "+o.Invalidated+".")
			}
		}
	}}
