package config

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// someValue returns a value that a setting may accept.
func someValue(r *rand.Rand, s *Setting) string {
	awkward := []string{"", " ", "a b", "#x", `"`, "'", `\`, `a \`, `""`, "\n", "\x00", "\xff", "é", "\u00a0", "\ufeff",
		"super user x", "requirepass x", "redis://u:p@h", "${HOME}", "~/x", "@x"}
	plausible := strings.Split("0,1,-1,7,1000,100000,3gb,1025kb,10%,0.5,1e-9,2m,yes,no,KEA,Ex,60 1 5 9,50 99.9,"+
		"pubsub 1mb 0 3,normal 1 2 3 replica 4 5 6,127.0.0.1 -::1,*,TLSv1.3", ",")
	limits := []string{s.Default, strconv.FormatInt(s.Min, 10), strconv.FormatInt(s.Max, 10)}
	from := [][]string{awkward, plausible, append(limits, s.Values...)}[r.IntN(3)]
	return from[r.IntN(len(from))]
}

func TestTheSettingsSurviveARewriteAndARestart(t *testing.T) {
	var changeable []*Setting
	for i := range Settings {
		changeable = append(changeable, &Settings[i])
	}
	for _, f := range foreign {
		changeable = append(changeable, &f.Setting)
	}
	changeable = slices.DeleteFunc(changeable, func(s *Setting) bool { return !s.Runtime })
	files := []string{
		"", "include other.conf\n", "cluster yes\n", "cluster yes\nshards 4\n", "replicated yes\n",
		"cluster yes\nstorage memory\njoin a:1\n", "cluster yes\nspread-keys a*\n", "origin a:* http://localhost/$1\n",
	}
	for seed := range simtest.Rounds(20) * len(files) {
		r := rand.New(rand.NewPCG(uint64(seed), 0))
		file := "dir /data\n" + files[seed%len(files)]
		start := func() *Config {
			c, err := Load([]string{"f"}, nil, disk(map[string]string{"f": file, "other.conf": "timeout 9\nsave 9 9\n"}))
			require.NoError(t, err, "seed %d:\n%s", seed, file)
			return c
		}
		c := start()
		if seed/len(files)%2 == 1 { // as when the directory has a log
			c.KeepLog()
		}
		for range 3 {
			for _, s := range changeable {
				if s.Name == "appendonly" && c.Member() { // a node refuses this
					continue
				}
				if next, err := c.Set(s.Name, someValue(r, s)); err == nil {
					c = next
				}
			}
			file = string(c.Rewrite([]byte(file)))
			again := start()
			if seed/len(files)%2 == 1 {
				again.KeepLog()
			}
			for _, s := range changeable {
				require.Equal(t, c.Get(nil, s.Name), again.Get(nil, s.Name), "seed %d", seed)
			}
		}
	}
}
