package perfcliffs

import (
	"fmt"
	"strconv"
	"strings"

	"duva/cache/evict/hittest"
)

// shape describes the values of a cache.
type shape struct {
	name     string
	rows     *rows
	keys     int
	elements int // of each key
	bytes    int // of the text of an element
	make     func(s *server, key string)
}

var shapes = []shape{
	{"counter", &counterRows, 10_000, 1, 0, each("SET K 1000")},
	{"string-8k", &stringRows, 500, 1, 8000, each("SET K T")},
	{"string-500k", &stringRows, 16, 1, 500_000, each("SET K T")},
	{"hash-8k", &hashRows, 500, 1, 8000, each("HSET K hits 0 E T")},
	{"hash-500k", &hashRows, 16, 1, 500_000, each("HSET K E T hits 0")},
	{"hash-of-400", &hashRows, 40, 400, 300, each("HSET K E T hits 0")},
	{"hash-of-pages", &hashRows, 10, 40, 20_000, each("HSET K E T hits 0")},
	{"hash-of-ids", &hashRows, 4, 30_000, 0, each("HSET K E N hits 0")},
	{"hash-with-ttls", &hashRows, 4, 5000, 300, each("HSET K E T hits 0; HEXPIRE K 9999999 FIELDS 1 E")},
	{"list-of-ids", &listRows, 8, 30_000, 0, each("RPUSH K E")},
	{"list-of-jobs", &listRows, 4, 5000, 300, each("RPUSH K T")},
	{"list-of-pages", &listRows, 10, 40, 20_000, each("RPUSH K T")},
	{"set-of-ids", &setRows, 4, 30_000, 0, each("SADD K E")},
	{"set-of-numbers", &setRows, 4, 30_000, 0, each("SADD K N")},
	{"set-of-jobs", &setRows, 4, 5000, 300, each("SADD K T")},
	{"sorted-ids", &sortedSetRows, 4, 30_000, 0, each("ZADD K N E")},
	{"sorted-jobs", &sortedSetRows, 4, 5000, 300, each("ZADD K N T")},
	{"sorted-names", &lexicalRows, 4, 30_000, 0, each("ZADD K 0 E")},
	{"places", &geoRows, 4, 30_000, 0, each("GEOADD K X Y E")},
	{"stream-of-jobs", &streamRows, 2, 30_000, 300, makeStream},
	{"stream-of-pages", &streamRows, 1, 10_000, 2200, makeStream},
	{"json-8k", &jsonRows, 500, 1, 8000, makeDocument},
	{"json-500k", &jsonRows, 16, 1, 500_000, makeDocument},
	{"json-of-jobs", &jsonRows, 16, 1000, 300, makeDocument},
	{"hyperloglog", &hyperLogLogRows, 10, 10_000, 0, each("PFADD K E")},
	{"bloom", &bloomRows, 4, 30_000, 0, each("BF.INSERT K CAPACITY 1000000 ITEMS E")},
}

// small returns a shape of the same type on which no command has much to do.
func (s shape) small() shape {
	s.keys, s.elements, s.bytes = min(s.keys, 4), min(s.elements, 10), min(s.bytes, 64)
	return s
}

// each returns a function that runs a row for each element of a key.
func each(row string) func(*server, string) {
	return func(s *server, key string) {
		for n := range s.shape.elements {
			s.run(s.calls(row, key, n))
		}
	}
}

// makeStream makes a stream whose entries are all pending.
func makeStream(s *server, key string) {
	each("XADD K I job T")(s, key)
	s.run(s.calls("XGROUP CREATE K workers 0; XREADGROUP GROUP workers ann STREAMS K >", key, 0))
}

func makeDocument(s *server, key string) {
	texts := make([]string, s.shape.elements)
	for i := range texts {
		texts[i] = strconv.Quote(s.text())
	}
	document := `{"hits":1,"done":true,"state":"new","tags":[1],"extra":{},"texts":[` + strings.Join(texts, ",") + "]}"
	s.space.Do(s.call([]string{"JSON.SET", key, "$", document}))
}

var records = hittest.NewRecords(1)

// text returns a new text for an element.
func (s *server) text() string {
	var text strings.Builder
	for text.Len() < s.shape.bytes {
		text.WriteString(records.JSON(s.random.IntN(1<<30), 16))
	}
	return text.String()[:s.shape.bytes]
}

// expand returns the argument for a word of a row, which concerns element n of a key.
func (s *server) expand(word, key string, n int) string {
	switch word {
	case "K":
		return key
	case "N":
		return strconv.Itoa(n)
	case "E": // the name of the element
		return fmt.Sprintf("%08x-job-%06d", uint32(n)*2654435761, n)
	case "[E":
		return "[" + s.expand("E", key, n)
	case "I": // its id in a stream
		return strconv.Itoa(n+1) + "-0"
	case "X": // its longitude
		return fmt.Sprint(float64(n%200) / 10)
	case "Y": // its latitude
		return fmt.Sprint(float64(n/200) / 10)
	case "P": // a position in a text
		return strconv.Itoa(s.random.IntN(s.shape.bytes))
	case "T":
		return s.text()
	}
	return word
}
