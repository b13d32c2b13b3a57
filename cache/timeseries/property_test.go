package timeseries

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// trial changes the series "k" and its model at random.
type trial struct {
	*server
	*rand.Rand
	model
	nans int // percentage of samples
}

func newTrial(t *testing.T, seed int) *trial {
	r := rand.New(rand.NewPCG(uint64(seed), 0))
	tr := &trial{server: newServer(t), Rand: r, nans: []int{0, 10, 0, 90}[seed%4]}
	tr.must("CREATE k DUPLICATE_POLICY LAST ENCODING %s", []string{"COMPRESSED", "UNCOMPRESSED"}[r.IntN(2)])
	return tr
}

func (tr *trial) newest() int64 {
	if len(tr.samples) == 0 {
		return 0
	}
	return tr.samples[len(tr.samples)-1].Time
}

func (tr *trial) anyTime() int64 { return tr.Int64N(tr.newest() + 50) }

func (tr *trial) put(t int64) {
	s := Sample{t, float64(tr.IntN(20_000)-10_000) / 100}
	if tr.IntN(100) < tr.nans {
		s.Value = math.NaN()
	}
	if reply := tr.do("ADD k %d %v", s.Time, s.Value); tr.add(s) != (reply[0] == ':') {
		tr.t.Fatalf("%v: %s", s, reply)
	}
}

// change appends up to most samples, adds late ones, deletes some, or reloads the series.
func (tr *trial) change(most int) {
	switch n := tr.IntN(10); {
	case n < 5:
		for range tr.IntN(most) {
			tr.put(tr.newest() + 1 + tr.Int64N(5) + 300*int64(oneIf(tr.IntN(100) == 0)))
		}
	case n < 7:
		for range tr.IntN(most / 10) {
			tr.put(tr.anyTime())
		}
	case n < 9:
		from := max(tr.anyTime(), tr.anyTime())
		to := from + tr.Int64N(1+int64(most)<<tr.IntN(4))
		require.Equal(tr.t, fmt.Sprint(":", tr.delete(from, to)), tr.do("DEL k %d %d", from, to))
	default:
		tr.reload("k")
	}
}

func (tr *trial) anyQuery() string {
	from, to := min(tr.anyTime(), tr.anyTime()), max(tr.anyTime(), tr.anyTime())
	text := fmt.Sprint(from, to)
	maybe := func(n int, format string, args ...any) bool {
		chosen := tr.IntN(n) == 0
		if chosen {
			text += " " + fmt.Sprintf(format, args...)
		}
		return chosen
	}
	maybe(2, "COUNT %d", 1+tr.IntN(1<<tr.IntN(10)))
	filtered := maybe(6, "FILTER_BY_VALUE %d %d", tr.IntN(200)-100, tr.IntN(100))
	filtered = maybe(10, "FILTER_BY_TS %d %d %d %d", tr.anyTime(), tr.anyTime(), tr.anyTime(), tr.newest()) || filtered
	var names []string
	for range tr.IntN(4) {
		if g := Min + Aggregator(tr.IntN(int(CountAll))); g != TWA || !filtered {
			names = append(names, g.String())
		}
	}
	if len(names) > 0 {
		maybe(1, "AGGREGATION %s %d", strings.Join(names, ","), 1+tr.IntN(4<<tr.IntN(12)))
		maybe(2, "EMPTY")
		maybe(2, "ALIGN %d", tr.anyTime())
		maybe(4, "BUCKETTIMESTAMP %s", []string{"mid", "+"}[tr.IntN(2)])
	}
	return text
}

// compare runs a query on the series and on the model.
func (tr *trial) compare(command, text string) {
	q := Query{Reverse: command == "REVRANGE"}
	require.Empty(tr.t, q.parse(bytes.Fields([]byte(text))))
	requireRows(tr.t, tr.query(q), tr.rows("%s k %s", command, text), command+" "+text)
}

func TestSeriesMatchesModel(t *testing.T) {
	for seed := range 12 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			tr := newTrial(t, seed)
			for range 30 {
				if tr.change(300); seed%3 == 0 && tr.IntN(6) == 0 {
					tr.retention = tr.Int64N(3) * tr.Int64N(2000)
					tr.must("ALTER k RETENTION %d", tr.retention)
					tr.trim()
				}
				require.NoError(t, tr.value("k").Check())
				require.Contains(t, tr.do("INFO k"), fmt.Sprintf("+totalSamples :%d ", len(tr.samples)))
				tr.compare("RANGE", tr.anyQuery())
				tr.compare("REVRANGE", tr.anyQuery())
			}
			tr.compare("RANGE", "- +")
		})
	}
}

// A destination with LATEST must equal the same aggregation of its source.
func TestRulesMatchQueries(t *testing.T) {
	for seed := range 12 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			tr := newTrial(t, seed)
			queries := map[Aggregator]Query{}
			for g := Min; g.valid(); g++ {
				on := grid{1 + tr.Int64N(4<<tr.IntN(9)), tr.Int64N(100)}
				queries[g] = Query{To: endOfTime, Aggregators: []Aggregator{g}, grid: on}
				tr.must("CREATE %s; CREATERULE k %[1]s AGGREGATION %[1]s %d %d", g, on.duration, on.alignment)
			}
			for range 15 {
				tr.change([]int{20, 20, 200}[seed%3])
				for g := Min; g.valid(); g++ {
					requireRows(t, tr.query(queries[g]), tr.rows("RANGE %s - + LATEST", g), fmt.Sprint(g, queries[g].grid))
				}
			}
		})
	}
}

// These results are too long to keep, so they are computed twice.
func TestLongResultsMatchModel(t *testing.T) {
	tr := newTrial(t, 1)
	for i := range int64(keptValues + 20_000) {
		tr.put(3*i + 50_000*(i/80_000))
	}
	for _, text := range []string{"- +", "7 + COUNT 80000", "- + AGGREGATION twa,last 7 EMPTY", "5 + AGGREGATION first,last,avg 3000"} {
		tr.compare("RANGE", text)
		tr.compare("REVRANGE", text)
	}
}
