package findings

var originInvalidated = rule{id: "origin-invalidated", severity: Warning,
	when: "all of an origin's keys were invalidated for the same reason 5 times in 30 minutes, most recently in the " +
		"last 10 minutes",
	advice: "Fix the reported cause, because every key has to be reloaded each time. For a table, specify its " +
		"columns or a query in depends. After adding a partition in PostgreSQL, run the statements from ORIGIN SQL " +
		"again. The comments in that output list the tables whose changes cannot be mapped to keys.",
	find: func(f *Facts, found func(string, string)) {
		for _, o := range f.Origins {
			if o.Invalidated != "" {
				found(o.Pattern, "All keys matching "+o.Pattern+" are invalidated repeatedly, because "+
					o.Invalidated+".")
			}
		}
	}}
