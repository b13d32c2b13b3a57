package cache

// A program may write its own row for a known command, such as FLUSHALL. Unless that row states traits, it has the
// facts of its namesake. Rights, origins and replicas depend on them.

// namesakes has the known rows by name. An initializer cannot fill it, because the functions of the rows refer to it.
var namesakes = map[string]*Command{
	"select":            {DatabaseAt: 1},
	"cluster|flushslot": {Traits: AllDatabases},
}

func init() {
	addNamesakes(&Evict, &ExpireDue, &Load, &Unload, &Outdate, &Spare)
	for i := range Commands {
		addNamesakes(&Commands[i])
	}
}

func addNamesakes(rows ...*Command) {
	for _, row := range rows {
		known := *row // a program may replace the exported row
		namesakes[row.Name] = &known
		addNamesakes(row.Sub...)
	}
}

// facts returns the row with the facts about a command. For a row of a Table, that is the row itself.
func (c *Command) facts() *Command {
	if c.Traits == 0 {
		if known := namesakes[c.Name]; known != nil {
			return known
		}
	}
	return c
}

// inherit gives a new row in a Table its facts.
func (c *Command) inherit() {
	from := c.facts()
	c.Traits, c.DatabaseAt = from.Traits|inTable, from.DatabaseAt
	c.form, c.fate, c.event = from.form, from.fate, from.event
	c.reach, c.access = from.reach, from.access
	c.cost, c.foresee = from.cost, from.foresee
}
