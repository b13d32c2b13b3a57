package pgwire

import (
	"regexp"
	"strings"

	"duva/cluster/origin"
)

// A URL's schema=public does not set search_path, because connection poolers reject that. So Prepare makes sure that
// the session's own path finds the same tables.

// checkPublic fails with hiddenMark if a table of the public schema has one of the names in $1, and the search path
// does not lead to it.
const checkPublic = `SELECT ('` + hiddenMark + ` ' || relname)::int FROM pg_class
WHERE relnamespace = to_regnamespace('public') AND relkind IN ('r', 'p', 'v', 'm', 'f')
AND relname::text = ANY (string_to_array($1::text, ' ')) AND NOT pg_table_is_visible(oid)`

const hiddenMark = "duva-hidden"

var (
	sqlName     = regexp.MustCompile(`'[^']*'|\.?(?:"[^"]*"|[\pL\d_$]+)`)
	hiddenTable = regexp.MustCompile(hiddenMark + ` ([\pL\d_$]+)`)
)

// bareNames returns the unqualified names in the table option and the statements of s, separated by spaces.
func (s *Source) bareNames() []byte {
	var names []string
	for _, name := range sqlName.FindAllString(strings.Join([]string{s.Table, s.Get, s.Set, s.Del}, " "), -1) {
		switch name[0] {
		case '.', '\'':
		case '"':
			names = append(names, strings.Trim(name, `"`))
		default:
			names = append(names, strings.ToLower(name))
		}
	}
	return []byte(strings.Join(names, " "))
}

// hiddenRefusal returns the refusal for an error from checkPublic, or nil for any other error.
func hiddenRefusal(err error) error {
	match := hiddenTable.FindStringSubmatch(err.Error())
	if match == nil {
		return nil
	}
	return refuse(origin.HiddenTable+" %s there; write public.%[1]s in the origin, or the name of the schema that "+
		"you mean", match[1])
}
