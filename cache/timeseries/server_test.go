package timeseries

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cache/module"
	"duva/cache/module/moduletest"
)

var commands = map[string]func(*module.MapCall){
	"ADD": Add, "ALTER": Alter, "CREATE": Create, "CREATERULE": CreateRule, "DECRBY": DecrBy, "DEL": Del, "DELETERULE": DeleteRule,
	"GET": Get, "INCRBY": IncrBy, "INFO": Info, "MADD": MAdd, "RANGE": ReadRange, "REVRANGE": ReadRevRange,
}

// server runs commands, which are written without the prefix "TS.".
type server struct {
	*moduletest.Keyspace
	t testing.TB
}

func newServer(t testing.TB) *server {
	s := &server{moduletest.New(), t}
	s.Request.Settings = module.DefaultSettings()
	return s
}

// do returns a command's reply on one line.
func (s *server) do(format string, args ...any) string {
	words := strings.Fields(fmt.Sprintf(format, args...))
	if s.Keys = []int{1, 2}; words[0] == "MADD" {
		s.Keys = nil
		for i := 1; i < len(words); i += 3 {
			s.Keys = append(s.Keys, i)
		}
	}
	return strings.TrimSpace(strings.ReplaceAll(s.Do(commands[words[0]], words...), "\r\n", " "))
}

// must runs commands that are separated by semicolons, and fails the test if one of them returns an error.
func (s *server) must(format string, args ...any) {
	s.t.Helper()
	for line := range strings.SplitSeq(fmt.Sprintf(format, args...), ";") {
		reply := s.do("%s", line)
		require.False(s.t, strings.Contains(reply, "-ERR"), "%s: %s", line, reply)
	}
}

// rows returns the reply of a range query.
func (s *server) rows(format string, args ...any) (rows [][]float64) {
	s.t.Helper()
	words := strings.Fields(s.do(format, args...))
	for _, word := range words[1:] {
		if word[0] == '*' {
			rows = append(rows, nil)
			continue
		}
		v, err := strconv.ParseFloat(word[1:], 64)
		if err != nil {
			s.t.Fatal(format, args, words)
		}
		rows[len(rows)-1] = append(rows[len(rows)-1], v)
	}
	require.Equal(s.t, "*"+strconv.Itoa(len(rows)), words[0])
	return rows
}

func (s *server) value(key string) *moduletest.Value {
	v, _ := s.Named(key, Type)
	return v
}

// reload replaces a series with a copy that has been through Redis's format.
func (s *server) reload(key string) {
	s.t.Helper()
	require.NoError(s.t, s.value(key).Check())
	require.NoError(s.t, s.Restore(key, Type, s.value(key).Dump(false)))
}

func requireRows(t testing.TB, want, got [][]float64, query string) {
	t.Helper()
	for i := range min(len(want), len(got)) {
		for j, w := range want[i] {
			if g := got[i][j]; !(math.Abs(w-g) <= 1e-5+1e-9*math.Abs(w)) && (isNumber(w) || isNumber(g)) {
				t.Fatalf("%s: row %d is %v, want %v", query, i, got[i], want[i])
			}
		}
	}
	require.Equal(t, len(want), len(got), "number of rows of %s", query)
}
