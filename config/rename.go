package config

import ()

// renames is the Kind of rename-command. As with Users, the lines from all sources accumulate. A command's new name is
// a secret, so CONFIG does not expose the setting, and no message shows a new name.
const renames Kind = "renamed commands"

// Rename is one rename-command line. This package does not validate the names.
type Rename struct {
	From string
	To   string // "" disables the command
}

func (r Rename) line() string { return word(r.From) + " " + quoted(r.To) }

// parseRenames parses one line, or several lines in one word.
func parseRenames(words []string) (all []Rename, err error) {
	lines, err := splitLines(words)
	for _, line := range lines {
		if len(line) != 2 {
			return nil, &lineFault{line[0], `expected a command and its new name, or "" to disable it`}
		}
		if line[1] == `""` || line[1] == "''" { // the quotes were not removed by a shell
			line[1] = ""
		}
		all = append(all, Rename{line[0], line[1]})
	}
	return all, err
}
