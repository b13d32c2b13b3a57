package mytable

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/cluster/origin/mysql/mywire"
	"duva/config"
)

var (
	newYear = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	keyOne  = origin.Key{Name: []byte("k:1"), Stars: [][]byte{[]byte("1")}}
)

// resultOf returns a result whose columns and values are separated by commas.
func resultOf(columns string, rows ...string) (r mywire.Result) {
	for name := range strings.SplitSeq(columns, ",") {
		r.Columns = append(r.Columns, mywire.Column{Name: name})
	}
	for _, row := range rows {
		r.Rows = append(r.Rows, bytes.Split([]byte(row), []byte(",")))
	}
	return r
}

// usersLine returns the line for some columns of a table.
func usersLine(t *testing.T, columns ...string) *Mapping {
	results := []mywire.Result{
		resultOf("Field,Type,Null,Key,Default,Extra", "id,int,NO,,,", "name,text,YES,,,", "secret,text,YES,,,"),
		resultOf("Table,Non_unique,Key_name,Seq_in_index,Column_name", "users,0,PRIMARY,1,id"),
		resultOf("engine", "InnoDB"),
		resultOf("id"),
	}
	l, err := OfTable(func(requests ...Request) (next []mywire.Result, _ error) {
		next, results = results[:len(requests)], results[len(requests):]
		return next, nil
	}, &config.Origin{Pattern: "k:*", Columns: columns}, "shop", "users")
	require.NoError(t, err)
	return l
}

func TestOnlyTheListedColumnsAreLoaded(t *testing.T) {
	assert.Equal(t, "SELECT `id`, `name` FROM `shop`.`users` WHERE `id` = $1", usersLine(t, "name").Get(nil).SQL)
}

func TestARowIsAbsentFromItsDeadlineOn(t *testing.T) {
	for deadline, want := range map[string]origin.Found{
		"2030-01-01 00:00:01": {Exists: true, Value: []byte("a"), TTL: time.Second, Firm: true},
		"2030-01-01 00:00:00": {},
	} {
		result := resultOf("v,expires_at", "a,"+deadline)
		result.Columns[1].Kind = mywire.DateTime
		_, err := OfQuery(new(config.Origin), nil).Found(result, nil, newYear)
		assert.ErrorContains(t, err, "`expires no`", "a column's name alone does not make it a TTL")
		found, err := OfQuery(&config.Origin{Expires: "expires_at"}, nil).Found(result, nil, newYear)
		require.NoError(t, err)
		assert.Equal(t, want, found, deadline)
	}
}

func TestEachASCIICharacterSurvivesJSON(t *testing.T) {
	for c := range byte(128) {
		value, _ := readMember(appendMember(nil, mywire.Text, []byte{c}), mywire.Text, false)
		assert.Equal(t, []byte{c}, value)
	}
}

func TestACutValueIsRefusedWithAndWithoutDependencies(t *testing.T) {
	for _, stars := range [][]mywire.Column{nil, {{Name: "id"}}} {
		_, err := OfQuery(new(config.Origin), stars).Recheck(func(...Request) ([]mywire.Result, error) {
			return []mywire.Result{{Warnings: 1}, resultOf("Level,Code,Message", "Warning,1260,cut")}, nil
		}, keyOne.Stars)
		assert.ErrorContains(t, err, "raise group_concat_max_len")
	}
}
