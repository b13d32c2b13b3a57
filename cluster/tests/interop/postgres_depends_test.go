//go:build interop

package interop

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/postgres/pgtest"
)

// withLogAndTriggers runs a test for both ways of following. options are those of a line whose values never expire.
func withLogAndTriggers(t *testing.T, test func(t *testing.T, s *pgtest.Server, options string)) {
	t.Parallel()
	for _, mode := range []string{"log", "yes"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			test(t, pgtest.Start(t, "wal_level = logical"), "ttl 0 absent 1h lag 0 verify 0 follow "+mode)
		})
	}
}

func TestFollowDeletesTheKeysThatDependOnARow(t *testing.T) {
	withLogAndTriggers(t, func(t *testing.T, s *pgtest.Server, options string) {
		s.SQL(musicSchema + `CREATE VIEW credit AS SELECT t.id, a.name FROM track t JOIN artist a ON a.id = t.artist;
			CREATE TABLE "Sale" ("Day" date, paid bool, price numeric(6,2), note text)`)
		p := startProcess(t, slices.Concat(
			queryLine(s, "tracks:*", options+" rows 9", "SELECT id FROM track WHERE artist = $1 ORDER BY 1;",
				"track(artist)"),
			queryLine(s, "credit:*", options, "SELECT name FROM credit WHERE id = $1 -- a view",
				"track(id)", "artist(id, name) SELECT id FROM track WHERE artist = $1 AND 1 / length($2) >= 0;"),
			queryLine(s, "artists", options, "SELECT count(*) FROM artist", "artist"),
			queryLine(s, "day:*:*", options, `SELECT count(*) FROM "Sale" WHERE "Day" = $1 AND paid = $2`,
				`"Sale"(Day,paid)`),
			queryLine(s, "price:*", options, `SELECT count(*) FROM "Sale" WHERE price = $1`,
				`"Sale"(price) SELECT $1::numeric`),
			queryLine(s, "note:*", options, `SELECT count(*) FROM "Sale" WHERE note = $1`, `"Sale"(note)`),
		)...)
		for _, pattern := range []string{"tracks:*", "credit:*", "artists", "day:*:*", "price:*", "note:*"} {
			p.addTriggers(s, pattern)
		}
		change := func(sql string) {
			s.SQL(sql)
			require.Equal(t, "OK", p.flat("ORIGIN SYNC 60000"), sql)
		}
		change("")
		for _, tt := range []struct{ sql, keys, want, spared string }{
			{"UPDATE track SET artist = 2 WHERE id = 3", "tracks:1 tracks:2 credit:3", "[1,2] [3,4] duo", "tracks:7"},
			{"UPDATE artist SET name = 'trio' WHERE id = 2", "credit:3 credit:4", "trio trio", "credit:1"},
			{"INSERT INTO track VALUES (5, 3), (6, NULL)", "tracks:3 tracks:03 tracks:+3", "[5]", "tracks:1"},
			{"INSERT INTO artist VALUES (3, 'solo')", "credit:5 artists", "solo 3", "credit:1"},
			{
				`SET datestyle = German;
				INSERT INTO "Sale" VALUES ('2026-01-02', true, 1.5, ''), (NULL, NULL, 10, '"')`,
				`day:2026-01-02:true price:1.5 price:10 note: note:" price:1.50`, "1 1 1 1 1", "price:1",
			},
			{`UPDATE "Sale" SET note = repeat('x', 9000)`, "note:", "0", "tracks:1"},   // too long for a notice
			{"UPDATE artist SET name = '' WHERE id = 3", "credit:5", "", "tracks:1"},   // the lookup fails
			{"UPDATE artist SET name = 'x' WHERE id = 3", "credit:5", "x", "tracks:1"}, // the same
			{"INSERT INTO track SELECT i, 3 FROM generate_series(10, 12000) i", "credit:12000", "x", "artists"},
			{"UPDATE artist SET name = 'y' WHERE id = 3", "credit:5 credit:9999 credit:12000", "y y y", "tracks:1"},
			{"CREATE OR REPLACE VIEW credit AS SELECT id, name FROM track", "credit:1", "one", "tracks:1"},
			{"TRUNCATE track", "tracks:1 credit:1", "[]", "artists"},
		} {
			p.flat("GET " + tt.spared)
			require.NotEqual(t, tt.want, p.flat("MGET "+tt.keys), tt.sql)
			change(tt.sql)
			assert.Equal(t, tt.want, p.flat("MGET "+tt.keys), tt.sql)
			assert.Equal(t, ":-1\r\n", p.ask("TTL", tt.spared), "%s must spare %s", tt.sql, tt.spared)
		}
	})
}

func TestFollowNamesTheCureForAWrongDepends(t *testing.T) {
	const byID = "SELECT 1 FROM odd WHERE id = $1"
	lines := []struct{ get, depends, want string }{
		{"SELECT 1 FROM credit WHERE id = $1", "track(id)", "also reads public.artist: add an option depends"},
		{"SELECT 1 FROM credit WHERE id = $1", "credit(id)", "a view or a foreign table"},
		{byID, "even(id)", "the table even does not exist"},
		{byID, "odd(di)", `has no column "di"`},
		{byID, "odd(id) SELECT di FROM odd WHERE id = $1", `depends odd: column "di" does not exist`},
		{byID, "odd(id) SELECT * FROM track WHERE id = $1", "the query returns 3 columns"},
		{byID, "odd(id)", "see ORIGIN SQL"},
		{"SELECT 1 FROM odd WHERE mail = $1", "odd(mail)", "many keys stand for one value of $1"},
		{"SELECT 1 FROM odd WHERE name = $1", "odd(name)", "many keys stand for one value of $1"},
		{"SELECT 1 FROM odd WHERE name = $1", "odd(id) SELECT name FROM odd WHERE id = $1", "many keys stand for"},
		{"SELECT 1 FROM odd WHERE price = $1", "odd(price)", "such as SELECT $1::numeric"},
		{"SELECT 1 FROM odd WHERE at::date = $1", "odd(at)", "such as SELECT $1::timestamp with time zone::date"},
		{"SELECT 1 FROM odd WHERE hash = $1", "odd(hash)", "use $1::text::bytea"},
	}
	withLogAndTriggers(t, func(t *testing.T, s *pgtest.Server, options string) {
		s.SQL(musicSchema + `CREATE VIEW credit AS SELECT t.id FROM track t JOIN artist a ON a.id = t.artist;
			CREATE PUBLICATION duva;
			CREATE EXTENSION citext;
			CREATE COLLATION loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
			CREATE TABLE odd (id numeric(9), mail citext, name text COLLATE loose, price numeric, at timestamptz,
				hash bytea)`)
		var settings []string
		for i, l := range lines {
			settings = append(settings, queryLine(s, fmt.Sprint(i, ":*"), options, l.get, l.depends)...)
		}
		p := startProcess(t, settings...)
		for i, l := range lines {
			p.listed(fmt.Sprint(i, ":*"), l.want)
		}
	})
}

func TestFollowedKeysCannotBeSwappedAway(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t)
	for _, logged := range []string{"no", "yes"} {
		p := startProcess(t, "--appendonly", logged, "--origin", "t:*", s.URL(""), "table", "t", "follow", "log")
		assert.Contains(t, p.flat("SWAPDB 0 1"), "would miss its changes")
		assert.Contains(t, p.flat("EVAL redis.call('SWAPDB',1,0) 0"), "would miss its changes")
		assert.Equal(t, "OK", p.flat("SWAPDB 1 2"))
	}
}
