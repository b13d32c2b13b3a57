package cache

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

// waitingKeys arrive beside cached rows of 400 bytes, and are read when about half of the memory has been written.
// They take too much memory for the promise to small prefixes.
type waitingKeys struct {
	prefix       string
	every, bytes int     // one of so many bytes arrives after so many reads of rows
	again        float64 // the chance that a read writes the key again, for a further read
}

// lost returns the part of these reads that miss, after the policy has had time to learn.
func (w waitingKeys) lost(t *testing.T) float64 {
	const steps, wait = 45_000, 2500
	l, r := newLimited(t, LeastHitDensity, 2, 1<<20), rand.New(rand.NewPCG(1, 2))
	rows, due, reads, lost := rand.NewZipf(r, 1.01, 1, 9000), map[int][]string{}, 0, 0
	for step := range steps {
		if step == steps*2/3 {
			reads, lost = 0, 0
		}
		l.use("row:"+strconv.FormatUint(rows.Uint64(), 10), 400)
		var written []string
		for _, key := range due[step] {
			reads++
			lost += int(oneIf(!l.read(key)))
			if r.Float64() < w.again {
				written = append(written, key)
			}
		}
		if step%w.every == 0 {
			written = append(written, w.prefix+strconv.Itoa(1_000_000+step))
		}
		for _, key := range written {
			l.write(key, w.bytes)
			at := step + wait/2 + r.IntN(wait)
			due[at] = append(due[at], key)
		}
	}
	return float64(lost) / float64(reads)
}

func TestKeysThatWillSurelyBeReadOutlastTheRowsOfTheLongTail(t *testing.T) {
	simtest.Slow(t)
	for name, w := range map[string]waitingKeys{
		"results":                         {"result:", 20, 1500, 0},
		"results with the prefix of rows": {"row:", 20, 1500, 0},
		"results of nearly the same size": {"result:", 14, 1000, 0},
		"sessions":                        {"session:", 67, 1500, 0.8},
	} {
		assert.Less(t, w.lost(t), 0.1, name)
	}
}
