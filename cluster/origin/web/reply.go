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

// listOf returns the elements of a comma-separated header, lowercased.
func listOf(h http.Header, name string) (elements []string) {
	for element := range strings.SplitSeq(strings.ToLower(strings.Join(h.Values(name), ",")), ",") {
		if element = strings.TrimSpace(element); element != "" {
			elements = append(elements, element)
		}
	}
	return elements
}

// readValue reads the body of a reply, and decodes its content codings (RFC 9110, section 8.4).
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

// maxCodings limits the content codings in a reply, because each one needs buffers.
const maxCodings = 2

// decode returns up to maxValue+1 decoded bytes. codings is in the order in which they were applied.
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
		} // ignore other values, such as identity or UTF-8, which are not codings
		if err != nil {
			return nil, err
		}
	}
	return io.ReadAll(io.LimitReader(r, maxValue+1))
}

// errorRecorder remembers a connection error, which a decoder would report just like corrupt data.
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

// freshness computes origin.Found's TTL and Firm from a reply's headers, as a shared cache would (RFC 9111, section
// 4.2). ttl is 0 if the headers give no lifetime, and negative if the value must not be cached. firm means that the
// value must not be served stale.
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

// deltaSeconds parses a number of seconds. It returns 0 if text is not a number.
func deltaSeconds(text string) time.Duration {
	seconds, err := strconv.ParseUint(text, 10, 31)
	if errors.Is(err, strconv.ErrRange) {
		seconds = math.MaxInt32
	}
	return time.Duration(seconds) * time.Second
}

// timeUntil returns the time until the date in a header, measured from the reply's Date header if there is one. It
// returns 0 if the date is invalid or in the past.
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

// maxRetryAfter caps Retry-After, so that a wrong value can't keep an origin down for days.
const maxRetryAfter = 10 * time.Minute

// retryAfter returns how long a reply asks us to send no requests (RFC 9110, section 10.2.3).
func retryAfter(reply *http.Response, now time.Time) time.Duration {
	if reply.StatusCode != http.StatusTooManyRequests && reply.StatusCode != http.StatusServiceUnavailable {
		return 0
	}
	return min(max(deltaSeconds(reply.Header.Get("Retry-After")), timeUntil(reply.Header, "Retry-After", now)),
		maxRetryAfter)
}
