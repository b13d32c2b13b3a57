package findings

var originDepends = rule{
	id: "origin-depends", severity: Warning,
	when: "the options depends of an origin do not match its query, or a function in the query may read tables",
	advice: "Use depends auto, or the option that the sentence names. For a function, add depends for each table " +
		"that it reads, or declare it IMMUTABLE (in MySQL, NO SQL) if it reads none.",
	find: func(f *Facts, found func(string, string)) {
		for _, o := range f.Origins {
			if o.Depends != "" {
				found(o.Pattern, "Clients may read old values of "+o.Pattern+": "+o.Depends+".")
			}
		}
	},
}
