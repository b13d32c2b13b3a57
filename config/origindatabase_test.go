package config

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestOptionsOfADatabase(t *testing.T) {
	o := load(t, `--origin a:* postgres://pooler/shop primary postgres://app:s3cret@db/shop follow log get $1 `+
		`depends t depends 's."A (b)" ( "Id" )' depends 'u(a, b) SELECT f($1, $2)'`).Origins[0]
	assert.Equal(t, []Dependency{
		{Table: "t"},
		{Table: `s."A (b)"`, Columns: []string{"Id"}},
		{Table: "u", Columns: []string{"a", "b"}, Query: "SELECT f($1, $2)"},
	}, o.Depends)
	assert.Equal(t, 5*time.Second, o.Lag)
	assert.Equal(t, 1, o.Verify)
	assert.Equal(t, "postgres://app:s3cret@db/shop", o.FollowURL)
	assert.NotContains(t, o.String(), "s3cret")

	for _, options := range []string{"follow yes", "lag 0 verify 0 follow log"} {
		o = load(t, "--origin a:* postgres://db/shop table t "+options).Origins[0]
		assert.Zero(t, o.Lag, options)
		assert.Zero(t, o.Verify, options)
	}
}

func TestOptionsOfADatabaseThatContradictEachOther(t *testing.T) {
	for options, want := range map[string]string{
		"table t follow yes primary postgres://p":      "primary requires follow log",
		"table t follow log primary redis://p":         "primary: the URL must begin with postgres://",
		"table t verify 1":                             "require follow",
		"table t follow log lag 1s":                    "lag must be 0, or a duration of 2s or more",
		"table t rows 5":                               "require get",
		"table t columns a,,b":                         "distinct names",
		"table t columns a,a":                          "distinct names",
		"get $1 columns a":                             "requires table",
		"get $1 as set":                                "as set requires rows",
		"get $1 rows 0":                                "rows must be from 1 to 1000000",
		"get $1 rows 5 as hash":                        "rows requires as json, list, set or zset",
		"get $1 rows 5 expires at":                     "cannot be combined with write or expires",
		"get $1 follow log":                            "requires depends for each table",
		"get $1 follow log depends t,u":                `must be "table", "table(columns)" or`,
		"get $1 follow log depends t()":                `must be "table", "table(columns)" or`,
		"get $1 follow log depends t(a,b)":             "as the pattern has wildcards (1) in depends t",
		"get $1 follow log depends 't(a,b) SELECT $1'": "expected $2 for b",
	} {
		assert.ErrorContains(t, faults(t, []string{"--origin a:* postgres://db/shop " + options}, nil, nil), want)
	}
	assert.ErrorContains(t, faults(t, []string{"--origin a:* redis://old follow log"}, nil, nil), "only to SQL databases")
}
