package hittest

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"path"
	"strconv"
	"strings"
)

// keyLengths gives the key length for each binary format of Caffeine's simulator, by file extension. These formats
// contain only keys.
var keyLengths = map[string]int{".trace": 4, ".long": 8}

// ReadTrace reads up to maxRequests requests from a file, whose name determines the format (see keyLengths). Any other
// file is text with one request per line, in the form "key", "key bytes" or "time key bytes". The first request for a
// key determines its size, which defaults to 1.
func ReadTrace(name string, file io.Reader, maxRequests int) (Workload, error) {
	w, numbers := Workload{Name: name}, map[string]int{}
	requests, parse := bufio.NewScanner(file), parseLine
	if length := keyLengths[path.Ext(name)]; length != 0 {
		requests.Split(fixedLength(length))
		parse = func(key string) (string, int, error) { return key, 1, nil }
	}
	for n := 1; len(w.Keys) < maxRequests && requests.Scan(); n++ {
		key, size, err := parse(requests.Text())
		if err != nil {
			return w, fmt.Errorf("%s, line %d: %w", name, n, err)
		}
		if key == "" {
			continue
		}
		if _, known := numbers[key]; !known {
			numbers[key], w.Sizes = len(w.Sizes), append(w.Sizes, size)
		}
		w.Keys = append(w.Keys, numbers[key])
	}
	if err := requests.Err(); err != nil {
		return w, fmt.Errorf("%s: %w", name, err)
	}
	if len(w.Keys) == 0 {
		return w, fmt.Errorf("%s has no request", name)
	}
	return w, nil
}

// parseLine returns a request's key and size. The key is "" for an empty line.
func parseLine(line string) (key string, size int, err error) {
	words := strings.Fields(strings.TrimPrefix(line, "\ufeff"))
	if len(words) < 2 {
		return strings.Join(words, ""), 1, nil
	}
	size, _ = strconv.Atoi(words[len(words)-1])
	if len(words) > 3 || size < 1 {
		return "", 0, fmt.Errorf(`%.40q; want "key", "key bytes" or "time key bytes", and no compressed file`, line)
	}
	return words[len(words)-2], size, nil
}

func fixedLength(length int) bufio.SplitFunc {
	return func(data []byte, atEnd bool) (int, []byte, error) {
		switch {
		case len(data) >= length:
			return length, data[:length], nil
		case atEnd && len(data) > 0:
			return 0, nil, errors.New("the file ends within a key")
		}
		return 0, nil, nil
	}
}
