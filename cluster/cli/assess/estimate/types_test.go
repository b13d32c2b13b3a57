package estimate

import (
	"bytes"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestArraysSeriesAndVectorSetsAreAssessed(t *testing.T) {
	e := newEngine(1)
	do := func(name, key string, args ...string) {
		var raw [][]byte
		for _, arg := range args {
			raw = append(raw, []byte(arg))
		}
		require.Empty(t, e.do(0, name, key, raw...).Err())
	}
	for i := range 100 {
		n := strconv.Itoa(i)
		do("TS.ADD", "TSDB-TYPE", n, "0.123456789"+n)
		do("ARSET", "array", n, string(job(i)))
		do("VADD", "vectorset", "VALUES", "2", "1", n, "element"+n)
		do("ARSET", "large", n, string(bytes.Repeat([]byte("x"), 20_000)))
	}
	for key, least := range map[string]float64{"TSDB-TYPE": 200, "array": 1000, "vectorset": 1000, "large": 2e6} {
		payload := e.do(0, "DUMP", key).Text
		var d dataSet
		d.body = append(append(append(d.body, payload[0], byte(len(key))), key...), payload[1:len(payload)-10]...)
		r := d.estimate(t)
		assert.Empty(t, r.survey.unsupported, key)
		assert.Greater(t, r.total.raw, least, key)
		assert.Zero(t, FromPayload(&Key{DB: &Database{}, Name: key, Memory: 1}, payload).unread, key)
		if key != "large" {
			assert.Equal(t, key, r.picks[0].Type)
		}
	}
}
