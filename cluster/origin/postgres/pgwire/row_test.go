package pgwire

import (
	"bytes"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/config/pgurl"
)

// users returns a table with the usual kinds of columns.
func users() *table {
	t := &table{}
	for _, column := range []string{
		"id,integer,integer,int4out,t,t,f,f,f", "name,text,text,textout,f,f,f,f,f", "token,bytea,bytea,byteaout,f,f,f,f,f", "prefs,jsonb,jsonb,jsonb_out,f,t,t,f,f",
		"n,bigint,bigint,int8out,f,t,t,t,f", "twice,integer,integer,int4out,f,f,t,f,t", "expires_at,timestamptz,timestamptz,timestamptz_out,f,f,f,f,f",
	} {
		t.add(bytes.Split([]byte("users,public.users,1,,"+column+",f,"), []byte(",")))
	}
	t.deadline = "expires_at"
	return t
}

func TestAWriteChangesTheColumnsOfItsCommand(t *testing.T) {
	words := func(text string) [][]byte { return bytes.Fields([]byte(text)) }
	for _, tt := range []struct {
		write origin.Write
		want  string
	}{
		{origin.Write{Fields: words("id 1 name Ada token x dropped y"), Partial: true, Changed: words("name prefs")}, "name prefs"},
		{origin.Write{Fields: words("name Ada"), Partial: true, TTL: time.Hour}, "expires_at"},
		{origin.Write{Fields: words("name Ada twice 2"), Keep: true}, "name token"},
		{origin.Write{Value: []byte(`{"prefs":null}`)}, "name token prefs expires_at"},
	} {
		r, err := users().rowOf(&tt.write, tt.write.Fields != nil, time.Time{})
		require.NoError(t, err)
		var changed []string
		for i, c := range r.cells[1:] {
			if c.changes {
				changed = append(changed, r.table.fields[i+1].plain)
			}
		}
		assert.Equal(t, tt.want, strings.Join(changed, " "))
	}
}

// FuzzRow checks that the statement for any value uses exactly the parameters that get arguments.
func FuzzRow(f *testing.F) {
	for _, value := range []string{`{}`, `null`, `{"id":1,"name":"\u00e9","token":"\\x00","prefs":[1],"n":2,"twice":4,"expires_at":null}`, `{"name":{}}`} {
		f.Add([]byte(value))
	}
	parameter := regexp.MustCompile(`\$[0-9]+`)
	f.Fuzz(func(t *testing.T, value []byte) {
		r, err := users().rowOf(&origin.Write{Value: value}, false, time.Time{})
		if err != nil {
			return
		}
		var want []string
		for i := range r.appendArgs(appendKey(nil, make([][]byte, 1))) {
			want = append(want, "$"+strconv.Itoa(i+1))
		}
		used := parameter.FindAllString(r.sql(), -1)
		slices.Sort(used)
		assert.ElementsMatch(t, want, slices.Compact(used))
	})
}

func TestAnErrorInARowDoesNotMeanThatTheKeyIsAbsent(t *testing.T) {
	l := &Loads{Keys: make([]origin.Key, 1)}
	_, _, _, err := Continue(l, []byte(message(kindBindComplete, "")+message(kindError, "C22003\x00Mout of range\x00\x00")), nil)
	require.NoError(t, err)
	assert.Equal(t, []Answer{{Err: origin.Refused{Reason: "out of range"}}}, l.Answers)
}

func TestNoPasswordLeavesAgainstTheSettings(t *testing.T) {
	const cleartext, md5, plain, ok = "\x00\x00\x00\x03", "\x00\x00\x00\x05salt", "\x00\x00\x00\x0aSCRAM-SHA-256\x00\x00", "\x00\x00\x00\x00"
	for parameter, requests := range map[string][]string{
		"channel_binding=require":    {cleartext, md5, plain, ok},
		"require_auth=scram-sha-256": {cleartext, md5, ok},
		"require_auth=!password":     {cleartext},
	} {
		target, err := pgurl.Parse("postgres://db?"+parameter, func(string) string { return "" }, "ada")
		require.NoError(t, err)
		for _, request := range requests {
			_, out, _, err := Continue(&Login{Target: target, Password: "p", Binding: []byte{1}}, []byte(message(kindAuthentication, request)), nil)
			name, _, _ := strings.Cut(parameter, "=")
			assert.ErrorContains(t, err, name, "%q", request)
			assert.Empty(t, out)
		}
	}
}
