package store

import (
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// All parts of an upload except the last have the same size, because some stores require that. One part at a time is
// buffered in memory.
const (
	minPart   = 16 << 20
	maxPart   = 1 << 30
	maxParts  = 10_000  // S3's limit; an upload that needs more parts fails
	smallFile = 1 << 20 // up to this size, the buffer grows with the file
)

// CleanupTime is the timeout for deleting an unfinished file, so that cleanup does not delay shutdown for long.
const CleanupTime = 2 * time.Second

// The XML bodies of multipart upload requests and replies.
type (
	begun struct {
		XMLName xml.Name `xml:"InitiateMultipartUploadResult"`
		ID      string   `xml:"UploadId"`
	}
	part struct {
		PartNumber int
		ETag       string
	}
	completion struct {
		XMLName xml.Name `xml:"http://s3.amazonaws.com/doc/2006-03-01/ CompleteMultipartUpload"`
		Parts   []part   `xml:"Part"`
	}
	completed struct {
		XMLName xml.Name `xml:"CompleteMultipartUploadResult"`
	}
	uploads struct {
		XMLName xml.Name `xml:"ListMultipartUploadsResult"`
		Upload  []struct {
			Key string
			ID  string `xml:"UploadId"`
		}
		IsTruncated bool
		NextKey     string `xml:"NextKeyMarker"`
		NextID      string `xml:"NextUploadIdMarker"`
	}
)

// Put implements Store.
func (s *s3Store) Put(ctx context.Context, name string, about int64, write func(io.Writer) error) error {
	partBytes := max(s.minPart, int(min(about/(maxParts/2), maxPart)))
	u := &upload{ctx: ctx, client: s.client, key: s.prefix + name, partBytes: partBytes}
	err := write(u)
	if err == nil {
		err = u.finish()
	}
	return s.abortAfter(u, err)
}

// PutInParts implements Store. It makes a multipart upload of one part, because only the last part may be small.
func (s *s3Store) PutInParts(ctx context.Context, name string, content []byte) error {
	u := &upload{ctx: ctx, client: s.client, key: s.prefix + name, buffer: content}
	if err := s.abortAfter(u, u.complete()); err != nil {
		return fmt.Errorf("a multipart upload failed, and backups over %d MB need one: %w", minPart>>20, err)
	}
	return nil
}

// abortAfter deletes the parts of an upload if err is not nil. It returns err.
func (s *s3Store) abortAfter(u *upload, err error) error {
	if err != nil && u.id != "" {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(u.ctx), CleanupTime)
		defer cancel()
		_ = s.abort(ctx, u.key, u.id) // if this fails, a later Abort cleans up
	}
	return err
}

// upload writes an object, with a single request if it fits in one part, and otherwise as a multipart upload.
type upload struct {
	ctx       context.Context
	client    *client
	key       string
	partBytes int
	buffer    []byte
	id        string // "" until the multipart upload has been started
	parts     []part
	err       error // the error from sending a part
	repeatSSE bool  // the store wants the encryption headers on every request
}

func (u *upload) Write(b []byte) (written int, err error) {
	for u.err == nil && written < len(b) {
		if len(u.buffer) == u.partBytes {
			u.err = u.sendPart()
			continue
		}
		n := min(len(b)-written, u.partBytes-len(u.buffer))
		if len(u.buffer)+n > max(smallFile, cap(u.buffer)) {
			u.buffer = append(make([]byte, 0, u.partBytes), u.buffer...)
		}
		u.buffer = append(u.buffer, b[written:written+n]...)
		written += n
	}
	return written, u.err
}

func (u *upload) sendPart() error {
	if u.id == "" {
		r := request{method: http.MethodPost, key: u.key, query: url.Values{"uploads": {""}}, encrypted: true}
		reply, err := u.client.callXML[begun](u.ctx, r)
		if err != nil {
			return err
		}
		u.id = reply.ID
	}
	number := len(u.parts) + 1
	if number > maxParts {
		return fmt.Errorf("%s needs more than %d parts of %d bytes", u.key, maxParts, u.partBytes)
	}
	query := url.Values{"uploadId": {u.id}, "partNumber": {strconv.Itoa(number)}}
	r := request{method: http.MethodPut, key: u.key, query: query, body: u.buffer}
	var header http.Header
	err := u.proceed(r, func(r request) (err error) {
		header, err = u.client.call(u.ctx, r)
		return err
	})
	u.parts, u.buffer = append(u.parts, part{number, header.Get("ETag")}), u.buffer[:0]
	return err
}

// proceed sends a request of a multipart upload that has begun. If a bucket policy demands the encryption headers,
// MinIO applies it to these requests too, whereas AWS rejects the headers on them. So they are added after a refusal.
func (u *upload) proceed(r request, send func(request) error) error {
	r.encrypted = u.repeatSSE
	err := send(r)
	if r.encrypted || u.client.settings.SSE == "" || !errors.Is(err, fs.ErrPermission) {
		return err
	}
	r.encrypted = true
	if send(r) != nil {
		return err
	}
	u.repeatSSE = true
	return nil
}

func (u *upload) finish() error {
	switch {
	case u.err != nil:
		return u.err
	case u.id == "":
		_, err := u.client.call(u.ctx, request{method: http.MethodPut, key: u.key, body: u.buffer, encrypted: true})
		return err
	}
	return u.complete()
}

// complete sends the buffer as the last part, and makes the store assemble the object.
func (u *upload) complete() error {
	size := int64(len(u.parts))*int64(u.partBytes) + int64(len(u.buffer))
	err := u.sendPart()
	if err != nil {
		return err
	}
	body, _ := xml.Marshal(completion{Parts: u.parts}) // marshaling numbers and strings cannot fail
	r := request{method: http.MethodPost, key: u.key, query: url.Values{"uploadId": {u.id}}, body: body}
	err = u.proceed(r, func(r request) error {
		_, err := u.client.callXML[completed](u.ctx, r)
		return err
	})
	if err != nil && u.exists(size) {
		return nil
	}
	return err
}

// exists reports whether the object exists with the given size, in which case the upload succeeded despite an error. A
// store may take minutes to assemble the parts. If the connection breaks during that time, the retried request fails
// because the upload no longer exists.
func (u *upload) exists(size int64) bool {
	d := &download{ctx: u.ctx, client: u.client, request: request{method: http.MethodGet, key: u.key}}
	defer d.Close()
	return d.open() == nil && d.size == size
}

// Abort implements Store.
func (s *s3Store) Abort(ctx context.Context, match func(string) bool) error {
	r := request{method: http.MethodGet, query: url.Values{"uploads": {""}, "prefix": {s.prefix}}}
	for i := range maxPages {
		page, err := s.client.callXML[uploads](ctx, r)
		if i == 0 && err == nil && page.Upload == nil && !page.IsTruncated && s.prefix != "" {
			// The empty listing may be wrong, because MinIO treats the prefix as a whole key. Ask again without a
			// prefix, for which MinIO lists all uploads in one page. Other stores may reject that request, since our
			// permissions may cover only the prefix, so a rejection is not an error.
			r.query.Del("prefix")
			page, err = s.client.callXML[uploads](ctx, r)
			refused, ok := errors.AsType[*s3Error](err)
			if ok && refused.status < http.StatusInternalServerError && !temporary(err) {
				return nil
			}
			page.IsTruncated = false
		}
		for _, u := range page.Upload {
			name, ok := s.nameOf(u.Key)
			if ok && match(name) {
				err = cmp.Or(err, s.abort(ctx, u.Key, u.ID))
			}
		}
		if err != nil || !page.IsTruncated {
			return err
		}
		r.query.Set("key-marker", page.NextKey)
		r.query.Set("upload-id-marker", page.NextID)
	}
	return s.locate(r, errEndless)
}

func (s *s3Store) abort(ctx context.Context, key, id string) error {
	_, err := s.call(ctx, request{method: http.MethodDelete, key: key, query: url.Values{"uploadId": {id}}})
	return unlessGone(err)
}
