package store

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"crypto/tls"
	"encoding/base64"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"time"

	"duva/cluster/netio/outbound"
	"duva/config"
)

const (
	maxBackoff    = 10 * time.Second
	maxReplyBytes = 8 << 20 // limit for XML replies; a longer one is truncated and fails to parse
)

// client sends signed requests to one bucket. It does not follow redirects.
type client struct {
	bucket    url.URL
	settings  config.S3
	timeouts  Timeouts
	transport *http.Transport
	role      role
}

func newClient(bucket url.URL, settings config.S3, timeouts Timeouts) (*client, error) {
	t := &http.Transport{
		Proxy: http.ProxyFromEnvironment, DisableCompression: true, IdleConnTimeout: timeouts.Stall / 4,
	}
	t.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		nc, err := (&net.Dialer{Timeout: timeouts.Stall}).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return stallConn{nc, timeouts.Stall}, nil
	}
	if settings.CACertFile != "" {
		roots, err := outbound.ReadRoots(settings.CACertFile)
		if err != nil {
			return nil, fmt.Errorf("s3-ca-cert-file: %w", err)
		}
		t.TLSClientConfig = &tls.Config{RootCAs: roots}
	}
	return &client{bucket: bucket, settings: settings, timeouts: timeouts, transport: t}, nil
}

// stallConn fails if no bytes move in either direction within its limit. A slow transfer may take as long as it needs.
type stallConn struct {
	net.Conn
	limit time.Duration
}

func (c stallConn) Read(b []byte) (int, error) {
	_ = c.SetDeadline(time.Now().Add(c.limit))
	return c.Conn.Read(b)
}

func (c stallConn) Write(b []byte) (int, error) {
	_ = c.SetDeadline(time.Now().Add(c.limit))
	return c.Conn.Write(b)
}

// request is a retryable S3 request.
type request struct {
	method string
	key    string // "" for the bucket itself
	query  url.Values
	body   []byte
	from   int64 // the offset at which a GET starts

	encrypted bool // send the encryption headers; AWS accepts them only on PutObject and CreateMultipartUpload
}

// call sends a request, retrying temporary failures, and returns the reply's headers.
func (c *client) call(ctx context.Context, r request) (header http.Header, err error) {
	err = c.retry(ctx, r, func() (err error) {
		header, _, err = c.exchange(ctx, r)
		return err
	})
	return header, err
}

// callXML is like call, but decodes an XML reply. T's XMLName field makes the decoder reject any other document, such
// as a web server's HTML page.
func (c *client) callXML[T listing | uploads | begun | completed](ctx context.Context, r request) (reply T, err error) {
	err = c.retry(ctx, r, func() error {
		_, body, err := c.exchange(ctx, r)
		if err != nil {
			return err
		}
		var parsed T
		switch err := xml.Unmarshal(withoutIllegalCharacters(body), &parsed); {
		case err == nil:
			reply = parsed
			return nil
		case isCutOff(body, err):
			return errors.New("the reply ends too early: check s3-endpoint if that happens again")
		}
		return permanent{errors.New("the reply is not one of S3: correct s3-endpoint")}
	})
	return reply, err
}

// exchange sends a request once, and returns the whole reply.
func (c *client) exchange(ctx context.Context, r request) (http.Header, []byte, error) {
	reply, err := c.send(ctx, r)
	if err != nil {
		return nil, nil, err
	}
	defer reply.Body.Close()
	body, err := io.ReadAll(io.LimitReader(reply.Body, maxReplyBytes))
	if refused := parseS3Error(reply, body); refused.Code != "" { // CompleteMultipartUpload can fail after a 200
		err = refused
	}
	return reply.Header, body, err
}

// isCutOff reports whether a reply that fails to parse may simply be truncated. For CompleteMultipartUpload, S3 sends
// the status immediately, and then spaces until it has the result.
func isCutOff(body []byte, err error) bool {
	syntax, _ := errors.AsType[*xml.SyntaxError](err)
	body = bytes.TrimSpace(body)
	return len(body) == 0 || body[0] == '<' && (err == io.EOF || syntax != nil && syntax.Msg == "unexpected EOF")
}

var characterReference = regexp.MustCompile(`&#(x[0-9a-fA-F]+|[0-9]+);`)

// withoutIllegalCharacters replaces characters that XML forbids with spaces. S3 includes them in a listing if a key
// contains them, which is never the case for a Store's own files.
func withoutIllegalCharacters(body []byte) []byte {
	legal := func(r rune) rune {
		if r < ' ' && r != '\t' && r != '\n' && r != '\r' || r == 0xFFFE || r == 0xFFFF {
			return ' '
		}
		return r
	}
	return characterReference.ReplaceAllFunc(bytes.Map(legal, body), func(reference []byte) []byte {
		digits, base := reference[len("&#"):len(reference)-1], 10
		if digits[0] == 'x' {
			digits, base = digits[1:], 16
		}
		if n, err := strconv.ParseInt(string(digits), base, 32); err == nil && legal(rune(n)) == rune(n) {
			return reference
		}
		return []byte{' '}
	})
}

// retry repeats attempt while its error is temporary, for up to Timeouts.Retry.
func (c *client) retry(ctx context.Context, r request, attempt func() error) error {
	err := attempt()
	end := time.Now().Add(c.timeouts.Retry)
	for pause := c.timeouts.Backoff; err != nil; pause = min(2*pause, maxBackoff) {
		if !temporary(err) || time.Until(end) <= pause || !outbound.Sleep(ctx, pause) {
			return c.locate(r, err)
		}
		err = attempt()
	}
	return nil
}

// locate wraps err with the request's method and URL.
func (c *client) locate(r request, err error) error {
	return fmt.Errorf("%s %s: %w", r.method, canonical(c.bucket, r.key, nil), err)
}

// send sends a request once. It looks up the credentials each time, so that they can be rotated without a restart.
func (c *client) send(ctx context.Context, r request) (*http.Response, error) {
	key, err := c.key(ctx, time.Now())
	if err != nil {
		return nil, err
	}
	out, err := http.NewRequestWithContext(ctx, r.method, canonical(c.bucket, r.key, r.query), bytes.NewReader(r.body))
	if err != nil {
		return nil, permanent{err}
	}
	if r.from > 0 {
		out.Header.Set("Range", fmt.Sprintf("bytes=%d-", r.from))
	}
	if r.method == http.MethodPut { // Object Lock requires a checksum, and all stores support MD5
		sum := md5.Sum(r.body)
		out.Header.Set("Content-MD5", base64.StdEncoding.EncodeToString(sum[:]))
	}
	if r.encrypted && c.settings.SSE != "" {
		out.Header.Set("X-Amz-Server-Side-Encryption", c.settings.SSE)
		if c.settings.SSEKMSKeyID != "" {
			out.Header.Set("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id", c.settings.SSEKMSKeyID)
		}
	}
	key.sign(out, r.body, c.settings.Region, time.Now())
	reply, err := c.transport.RoundTrip(out)
	switch {
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return nil, permanent{fmt.Errorf("%w: correct s3-endpoint or s3-ca-cert-file", err)}
	case err != nil || reply.StatusCode < http.StatusMultipleChoices:
		return reply, err
	}
	defer reply.Body.Close()
	body, _ := io.ReadAll(io.LimitReader(reply.Body, maxReplyBytes)) // the status alone is enough to report the error
	refused := parseS3Error(reply, body)
	refused.Code = cmp.Or(refused.Code, http.StatusText(reply.StatusCode))
	if refused.Code == "ExpiredToken" && c.role.forget() {
		return nil, errRoleExpired
	}
	return nil, refused
}
