package assess

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// addVectors writes a vector set of about 2.5 MB.
func addVectors(t *testing.T, c *proctest.Client, key string) {
	random := rand.New(rand.NewPCG(1, 2))
	for i := range 600 {
		vector := make([]byte, 4*1000)
		for at := 0; at < len(vector); at += 4 {
			vector[at+2], vector[at+3] = byte(random.Int()), 0x3f|byte(random.Int())&0x80
		}
		_, err := c.Do("VADD", key, "FP32", string(vector), fmt.Sprint("private", i), "NOQUANT", "EF", "10",
			"SETATTR", `{"text":"`+strings.Repeat("x", 500)+`"}`)
		require.NoError(t, err)
	}
}

func TestHugeValuesOfTheNewerTypesAreNotGuessed(t *testing.T) {
	text := strings.Repeat("private.", 125)
	commands := func(n int, command string) func(*testing.T, *proctest.Client) {
		return func(t *testing.T, c *proctest.Client) { repeat(t, c, n, command) }
	}
	for name, write := range map[string]func(*testing.T, *proctest.Client){
		"dense array":  commands(2500, "ARSET k # "+text),
		"sparse array": commands(2500, "ARSET k 1000000000#000000 "+text),
		"vector set":   func(t *testing.T, c *proctest.Client) { addVectors(t, c, "k") },
		"time series": func(t *testing.T, c *proctest.Client) {
			do(t, c, "TS.CREATE k ENCODING UNCOMPRESSED")
			var samples strings.Builder
			for i := range 1000 {
				fmt.Fprintf(&samples, " k #%03d %d", i, i)
			}
			repeat(t, c, 120, "TS.MADD"+strings.ReplaceAll(samples.String(), "#", "1#"))
		},
		"Bloom filter":     commands(1, "BF.RESERVE k 0.001 2000000"),
		"cuckoo filter":    commands(1, "CF.RESERVE k 4000000"),
		"count-min sketch": commands(1, "CMS.INITBYDIM k 200000 5"),
		"Top-K":            commands(1, "TOPK.RESERVE k 10 100000 5 0.9"),
	} {
		t.Run(name, func(t *testing.T) {
			address, c := startDuva(t)
			do(t, c, "SELECT 2")
			write(t, c)
			do(t, c, readerRules)
			text := report(t, "redis://reader:s3cret@"+address, patient)
			assert.InEpsilon(t, do(t, c, "MEMORY USAGE k").Int, rawBytes(t, text), 0.15, text)
			assert.NotRegexp(t, "private|is a guess", text)
			assert.Less(t, fact(t, c, "total_net_output_bytes"), 2.5e6)
		})
	}
}

func TestAVectorSetIsGuessedIfItsCommandsAreRefused(t *testing.T) {
	address, c := startDuva(t)
	addVectors(t, c, "k")
	for _, command := range []string{"vinfo", "vgetattr"} {
		do(t, c, readerRules+" -"+command)
		assert.Contains(t, report(t, "redis://reader:s3cret@"+address, patient), "is a guess", command)
	}
}
