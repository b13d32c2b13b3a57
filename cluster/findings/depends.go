package findings

var originDepends = rule{
	id: "origin-depends", severity: Warning,
	when: "an origin's depends options do not match its query, or a function in the query may read tables",
	advice: "Use depends auto, or the option that the finding suggests. For a function, add depends for each table " +
		"that it reads, or declare it IMMUTABLE (NO SQL in MySQL) if its result depends only on its arguments.",
	find: func(f *Facts, found func(string, string)) {
		for _, o := range f.Origins {
			if o.Depends != "" {
				found(o.Pattern, "Clients may read stale values for "+o.Pattern+": "+o.Depends+".")
			}
		}
	},
}
