package config

import ()

// renames is the Kind of rename-command. As with Users, the lines of all sources add up. A new name is a secret, so
// CONFIG does not know the setting, and no message shows one.
const renames Kind = "renamed commands"

// Rename is a line of the setting rename-command. This package does not check the names.
type Rename struct {
	From string
	To   string // "": the command is disabled
}

func (r Rename) line() string { return word(r.From) + " " + quoted(r.To) }

// parseRenames parses one line, or several lines in one word.
func parseRenames(words []string) (all []Rename, err error) {
	lines, err := splitLines(words)
	for _, line := range lines {
		if len(line) != 2 {
			return nil, &lineFault{line[0], `expected a command and its new name, or "" to disable it`}
		}
		if line[1] == `""` || line[1] == "''" { // no shell has removed the quotes
			line[1] = ""
		}
		all = append(all, Rename{line[0], line[1]})
	}
	return all, err
}
