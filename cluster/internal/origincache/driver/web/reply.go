package web

import (
	"compress/gzip"
	"compress/zlib"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cluster/origin"
)

// listOf returns the elements of a header with commas, in lower case.
func listOf(h http.Header, name string) (elements []string) {
	for element := range strings.SplitSeq(strings.ToLower(strings.Join(h.Values(name), ",")), ",") {
		if element = strings.TrimSpace(element); element != "" {
			elements = append(elements, element)
		}
	}
	return elements
}

// readValue returns the body of a reply without its content codings: RFC 9110, section 8.4.
func readValue(reply *http.Response) ([]byte, error) {
	if reply.StatusCode == http.StatusNoContent {
		return []byte{}, nil
	}
	body := &errorRecorder{Reader: reply.Body}
	value, err := decode(body, listOf(reply.Header, "Content-Encoding"))
	switch {
	case body.err != nil:
		return nil, body.err
	case err != nil:
		return nil, origin.Refused{Reason: "the value cannot be decoded: " + err.Error()}
	case len(value) > maxValue:
		return nil, origin.Refused{Reason: fmt.Sprintf("the value has more than %d bytes", maxValue)}
	}
	return value, nil
}

// mostCodings is the number of content codings that a reply may have. Each needs buffers.
const maxCodings = 2

// decode reads maxValue bytes and one more at most. codings are in the order in which they were applied.
func decode(r io.Reader, codings []string) (value []byte, err error) {
	if len(codings) > maxCodings {
		return nil, fmt.Errorf("it has more than %d content codings", maxCodings)
	}
	for _, coding := range slices.Backward(codings) {
		switch coding {
		case "gzip", "x-gzip":
			r, err = gzip.NewReader(r)
		case "deflate":
			r, err = zlib.NewReader(r)
		case "br", "zstd", "compress", "x-compress":
			err = fmt.Errorf("it has the Content-Encoding %s; want gzip, deflate or none", coding)
		} // other texts, such as identity or UTF-8, name no coding
		if err != nil {
			return nil, err
		}
	}
	return io.ReadAll(io.LimitReader(r, maxValue+1))
}

// notedReader remembers the error of a connection, which a decoder would report like one in the data.
type errorRecorder struct {
	io.Reader
	err error
}

func (r *errorRecorder) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err != io.EOF {
		r.err = err
	}
	return n, err
}

// freshness returns TTL and Firm of origin.Found for the headers of a reply, as a shared cache computes them: RFC 9111, section 4.2.
func freshness(h http.Header, now time.Time) (ttl time.Duration, firm bool) {
	const unusable = -1
	ages := map[string]time.Duration{}
	for _, directive := range listOf(h, "Cache-Control") {
		switch name, value, _ := strings.Cut(directive, "="); name {
		case "no-store", "no-cache", "private":
			return unusable, false
		case "must-revalidate", "proxy-revalidate":
			firm = true
		case "max-age", "s-maxage":
			if _, twice := ages[name]; !twice {
				ages[name] = deltaSeconds(strings.Trim(value, `"`))
			}
		}
	}
	if slices.Contains(listOf(h, "Vary"), "*") {
		return unusable, false
	}
	if age, ok := ages["s-maxage"]; ok {
		ttl, firm = age, true
	} else if age, ok := ages["max-age"]; ok {
		ttl = age
	} else if len(h.Values("Expires")) > 0 {
		ttl = timeUntil(h, "Expires", now)
	} else {
		return 0, firm
	}
	age, _, _ := strings.Cut(h.Get("Age"), ",")
	if ttl -= deltaSeconds(age); ttl <= 0 {
		return unusable, false
	}
	return ttl, firm
}

// deltaSeconds parses a number of seconds. It is 0 if the text is no number.
func deltaSeconds(text string) time.Duration {
	seconds, err := strconv.ParseUint(text, 10, 31)
	if errors.Is(err, strconv.ErrRange) {
		seconds = math.MaxInt32
	}
	return time.Duration(seconds) * time.Second
}

// timeUntil returns the time until the date in a header, by the clock of the service if it has sent its Date. It is 0 if the date is
// wrong or past.
func timeUntil(h http.Header, name string, now time.Time) time.Duration {
	at, err := http.ParseTime(h.Get(name))
	if err != nil {
		return 0
	}
	if date, err := http.ParseTime(h.Get("Date")); err == nil {
		now = date
	}
	return min(max(at.Sub(now), 0), math.MaxInt32*time.Second)
}

// longestRest bounds the time of a Retry-After, so that a wrong one does not keep an origin down for days.
const maxRetryAfter = 10 * time.Minute

// restAfter returns the time for which a reply asks for no further requests: RFC 9110, section 10.2.3.
func retryAfter(reply *http.Response, now time.Time) time.Duration {
	if reply.StatusCode != http.StatusTooManyRequests && reply.StatusCode != http.StatusServiceUnavailable {
		return 0
	}
	return min(max(deltaSeconds(reply.Header.Get("Retry-After")), timeUntil(reply.Header, "Retry-After", now)), maxRetryAfter)
}
