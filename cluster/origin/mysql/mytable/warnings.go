package mytable

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"

	"duva/cluster/origin/mysql/mywire"
)

// showWarnings must directly follow its statement, because the server keeps only the latest warnings.
var showWarnings = Request{SQL: "SHOW WARNINGS"}

// limits maps each warning that a value was truncated, or replaced with NULL, to the setting responsible.
var limits = map[int]string{1260: "group_concat_max_len", 1301: "max_allowed_packet"}

// NeedsRecheck reports whether the user's query raised warnings. It may then have matched a row by only part of a
// wildcard value ("42x" matches 42), or returned a truncated value.
func (m *Mapping) NeedsRecheck(result mywire.Result) bool {
	return m.table == "" && result.Warnings > 0
}

// Recheck reruns a query for which NeedsRecheck was true, and reads its warnings. It returns an error if one of them
// makes the result wrong.
func (m *Mapping) Recheck(run Session, stars [][]byte) (mywire.Result, error) {
	results, err := run(m.Get(stars), showWarnings)
	if err != nil {
		return mywire.Result{}, err
	}
	return results[0], m.checkWarnings(results[0], results[1], stars, false)
}

// checkWarnings returns an error if a warning says that the result was truncated, or that the server used only part of
// a wildcard value.
//
// The second kind is ignored if the wildcards' types are known, because MayExist has then checked their values. If a
// wildcard may be any string, it is ignored only in a read, where the key simply holds what the SQL returns. A write
// would change another key's row. A read also ignores it for the wildcards in m.Repeated.
func (m *Mapping) checkWarnings(result, warnings mywire.Result, stars [][]byte, writes bool) error {
	if result.Warnings == 0 || len(warnings.Columns) != 3 {
		return nil
	}
	anyText := slices.ContainsFunc(m.wildcards, func(c mywire.Column) bool { return c.Kind == mywire.Binary })
	for _, row := range warnings.Rows {
		quoted := func(star int) bool { return quotesWildcard(row[2], stars[star:star+1]) }
		switch code, _ := strconv.Atoi(string(row[1])); {
		case code == truncated && !writes && slices.ContainsFunc(m.Repeated, quoted): // as in id = $1 OR slug = $1
		case code == truncated && (m.wildcards == nil || writes && anyText) && quotesWildcard(row[2], stars):
			return &mywire.Error{Code: code, Message: string(row[2])}
		case limits[code] != "":
			return refuse(fmt.Sprintf("%s; raise %s in the database, and restart Duva", row[2], limits[code]))
		}
	}
	return nil
}

// quotesWildcard reports whether a server message quotes one of the wildcard values in stars. The server shows only
// part of a long value, and may escape or replace anything but printable ASCII.
func quotesWildcard(message []byte, stars [][]byte) bool {
	const shown = 16
	return slices.ContainsFunc(stars, func(star []byte) bool {
		quoted := fmt.Appendf(nil, "'%s'", star)
		quoted = quoted[:min(len(quoted), shown)]
		odd := slices.IndexFunc(quoted, func(c byte) bool { return c < ' ' || c > '~' })
		if odd < 0 {
			return bytes.Contains(message, quoted)
		}
		return slices.ContainsFunc([]byte{quoted[odd], '\\', '?'}, func(c byte) bool {
			return bytes.Contains(message, append(quoted[:odd:odd], c))
		})
	})
}
