package mytable

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"

	"duva/cluster/internal/origincache/driver/mysql/mywire"
)

// showWarnings has to follow its statement at once, because the server keeps only the last warnings.
var showWarnings = Request{SQL: "SHOW WARNINGS"}

// limits has the setting behind each warning that a value was cut, or replaced by NULL.
var limits = map[int]string{1260: "group_concat_max_len", 1301: "max_allowed_packet"}

// Doubts reports whether the user's query may have found a row by only a part of a star, as 42 by 42x, or may have
// returned only a part of its value.
func (m *Mapping) Doubts(result mywire.Result) bool { return m.table == "" && result.Warnings > 0 }

// Settle repeats a doubtful query. Its error may be a warning that makes the result wrong.
func (m *Mapping) Settle(run Session, stars [][]byte) (mywire.Result, error) {
	results, err := run(m.Get(stars), showWarnings)
	if err != nil {
		return mywire.Result{}, err
	}
	return results[0], m.checkWarnings(results[0], results[1], stars, false)
}

// harm returns the first warning of a result that a star or a value was cut, or nil. A read may cut a star that
// can be any text, because its key then has what SQL returns. A write would change the row of another key.
func (m *Mapping) checkWarnings(result, warnings mywire.Result, stars [][]byte, writes bool) error {
	if result.Warnings == 0 || len(warnings.Columns) != 3 {
		return nil
	}
	anyText := slices.ContainsFunc(m.stars, func(c mywire.Column) bool { return c.Kind == mywire.Binary })
	for _, row := range warnings.Rows {
		quoted := func(star int) bool { return quotesWildcard(row[2], stars[star:star+1]) }
		switch code, _ := strconv.Atoi(string(row[1])); {
		case code == truncated && !writes && slices.ContainsFunc(m.Repeated, quoted): // as in id = $1 OR slug = $1
		case code == truncated && (m.stars == nil || writes && anyText) && quotesWildcard(row[2], stars):
			return &mywire.Error{Code: code, Message: string(row[2])}
		case limits[code] != "":
			return refuse(fmt.Sprintf("%s; raise %s in the database, and restart Duva", row[2], limits[code]))
		}
	}
	return nil
}

// quotesAStar reports whether a message of the server is about one of the stars. It shows only a part of a long one,
// and may escape or replace what is not printable ASCII.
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
