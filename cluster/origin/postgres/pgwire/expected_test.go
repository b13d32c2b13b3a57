package pgwire

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
)

func fieldList(text string) [][]byte { return bytes.Fields([]byte(text)) }

func TestAConditionComparesTheColumnsThatAreKnownAndUsed(t *testing.T) {
	for want, e := range map[string]origin.Expected{
		"":                   {Whole: true},
		"name token":         {Exists: true, Whole: true, Value: []byte(`{"name":"Ada"}`)},
		"name token n":       {Exists: true, Whole: true, Value: []byte(`{"n":1,"twice":2}`)},
		"name token prefs n": {Exists: true, Whole: true, Fields: fieldList("name Ada")},
		"n":                  {Exists: true, Used: fieldList("n"), Fields: fieldList("name Ada n 1")},
	} {
		x := users().expectationOf(&e, e.Fields != nil)
		var compared []string
		for i, c := range x.cells[1:] {
			if c.changes {
				compared = append(compared, x.table.fields[i+1].plain)
			}
		}
		assert.Equal(t, want, strings.Join(compared, " "))
	}
}

// A connection prepares one statement for each form.
func TestWritesWithDifferentConditionsHaveDifferentForms(t *testing.T) {
	all := []*origin.Expected{nil, {}, {Whole: true}}
	for _, old := range []string{"name Ada", "n 1", "name Ada n 1"} {
		for _, used := range []string{"", "name", "n", "name n"} {
			all = append(all, &origin.Expected{Exists: true, Fields: fieldList(old), Used: fieldList(used)})
		}
	}
	prepared := map[string]string{}
	for _, e := range all {
		r, err := users().rowOf(&origin.Write{Fields: fieldList("name Bob"), Expects: e}, true, time.Time{})
		require.NoError(t, err)
		if prepared[r.form()] == "" {
			prepared[r.form()] = r.sql()
		}
		assert.Equal(t, r.sql(), prepared[r.form()], "%+v", e)
	}
}
