package web

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"strconv"
	"strings"
	"sync/atomic"
	"unicode/utf8"

	"duva/cluster/origin"
	"duva/cluster/origin/driver"
)

// Store implements origin.Origin. The node stores one key at a time, because a web service can't accept or reject
// several atomically.
func (o *webOrigin) Store(outbox string, _, to uint64, writes []origin.Write, done func(refused int, err error)) {
	go func() {
		for i := range writes {
			if err := o.store(&writes[i], outbox+"-"+strconv.FormatUint(to, 10)); err != nil {
				done(i, err)
				return
			}
		}
		done(-1, nil)
	}()
}

// store writes or deletes a key. id is the Idempotency-Key, which lets the service recognize a retry.
func (o *webOrigin) store(w *origin.Write, id string) error {
	if w.Fields != nil {
		return origin.Refused{Reason: "a web service can have strings only"}
	}
	ctx, cancel := context.WithTimeout(o.open, o.settings.Timeout)
	defer cancel()
	method, body := http.MethodPut, io.Reader(bytes.NewReader(w.Value))
	if w.Delete {
		method, body = http.MethodDelete, nil
	}
	request, err := o.request(ctx, method, w.Key, body)
	if err == errNoPath && w.Delete {
		return nil
	}
	if err != nil {
		return err
	}
	if !w.Delete && request.Header.Get("Content-Type") == "" {
		request.Header.Set("Content-Type", mediaType(w.Value))
	}
	request.Header.Set("Idempotency-Key", id)
	var sent atomic.Int32 // net/http resends the request if a reused connection breaks
	trace := &httptrace.ClientTrace{WroteHeaders: func() { sent.Add(1) }}
	reply, err := o.send(request.WithContext(httptrace.WithClientTrace(ctx, trace)))
	if err != nil {
		if sent.Load() == 0 {
			return driver.NotSent{Reason: err}
		}
		return origin.Unanswered{Reason: err}
	}
	defer o.finish(reply)
	text, _ := io.ReadAll(io.LimitReader(reply.Body, 4<<10))
	switch code := reply.StatusCode; {
	case code/100 == 2, w.Delete && (code == http.StatusNotFound || code == http.StatusGone):
		return nil
	case refusesKey(code):
		reason, _, _ := strings.Cut(strings.TrimSpace(string(text)), "\n")
		refusal := origin.Refused{Reason: strings.TrimSpace(reply.Status + " " + reason)}
		if code == http.StatusConflict {
			return origin.WebConflict{Refused: refusal, Resent: sent.Load() > 1}
		}
		return refusal
	}
	err = fmt.Errorf("the service replied %q", reply.Status)
	if reply.StatusCode == http.StatusGatewayTimeout || sent.Load() > 1 {
		return origin.Unanswered{Reason: err}
	}
	return err
}

// mediaType guesses a value's Content-Type, for origins that don't configure that header.
func mediaType(value []byte) string {
	switch start := bytes.TrimSpace(value); {
	case !utf8.Valid(value) || bytes.IndexByte(value, 0) >= 0:
		return "application/octet-stream"
	case len(start) > 0 && (start[0] == '{' || start[0] == '[') && json.Valid(value):
		return "application/json"
	}
	return "text/plain; charset=utf-8"
}
