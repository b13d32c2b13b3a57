package store

import (
	"context"
	"encoding/xml"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// s3Store is a Store in a bucket.
type s3Store struct {
	*client
	prefix  string // empty, or ends with a slash
	minPart int
}

// maxPages limits a listing, whose pages hold up to 1,000 names each. A longer listing fails.
const maxPages = 1000

var errEndless = errors.New("the listing does not end: choose a prefix that has only backups")

// listing is a page of ListObjectsV2.
type listing struct {
	XMLName               xml.Name `xml:"ListBucketResult"`
	Keys                  []string `xml:"Contents>Key"`
	IsTruncated           bool
	NextContinuationToken string
}

// List implements Store.
func (s *s3Store) List(ctx context.Context) (names []string, err error) {
	err = s.list(ctx, url.Values{"list-type": {"2"}, "prefix": {s.prefix}, "delimiter": {"/"}}, func(key string) bool {
		if name, ok := s.nameOf(key); ok {
			names = append(names, name)
		}
		return false
	})
	return names, err
}

// Search implements Store.
func (s *s3Store) Search(ctx context.Context, suffix string) (found string) {
	_ = s.list(ctx, url.Values{"list-type": {"2"}, "prefix": {s.prefix}}, func(key string) bool {
		if strings.HasSuffix(key, suffix) {
			found = strings.TrimPrefix(key, s.prefix)
		}
		return found != ""
	})
	return found
}

// list calls visit for each key in a listing, until visit returns true.
func (s *s3Store) list(ctx context.Context, query url.Values, visit func(key string) (done bool)) error {
	r := request{method: http.MethodGet, query: query}
	for range maxPages {
		page, err := s.client.callXML[listing](ctx, r)
		if err != nil || slices.ContainsFunc(page.Keys, visit) || !page.IsTruncated {
			return err
		}
		if page.NextContinuationToken == "" {
			break
		}
		r.query.Set("continuation-token", page.NextContinuationToken)
	}
	return s.locate(r, errEndless)
}

// nameOf returns the file name for a key, and reports whether the key is directly below the prefix.
func (s *s3Store) nameOf(key string) (name string, ok bool) {
	name, ok = strings.CutPrefix(key, s.prefix)
	return name, ok && name != "" && !strings.Contains(name, "/")
}

// Delete implements Store.
func (s *s3Store) Delete(ctx context.Context, name string) error {
	_, err := s.call(ctx, request{method: http.MethodDelete, key: s.prefix + name})
	return unlessGone(err)
}

// Get implements Store.
func (s *s3Store) Get(ctx context.Context, name string) (io.ReadCloser, int64, error) {
	d := &download{ctx: ctx, client: s.client, request: request{method: http.MethodGet, key: s.prefix + name}}
	err := s.retry(ctx, d.request, d.open)
	if err != nil {
		return nil, 0, err
	}
	return d, d.size, nil
}

// download reads an object. If the connection breaks, it resumes with a range request.
type download struct {
	ctx     context.Context
	client  *client
	request request       // request.from counts the bytes read so far
	body    io.ReadCloser // nil while there is no connection
	size    int64
}

func (d *download) open() error {
	reply, err := d.client.send(d.ctx, d.request)
	if err != nil {
		return err
	}
	if d.request.from == 0 {
		d.size = reply.ContentLength
	}
	if d.size < 0 || d.request.from+reply.ContentLength != d.size {
		_ = reply.Body.Close()
		return permanent{errors.New("the reply has no length, or not that of the rest of the file")}
	}
	d.body = reply.Body
	return nil
}

func (d *download) Read(b []byte) (n int, err error) {
	if d.request.from == d.size {
		return 0, io.EOF
	}
	err = d.client.retry(d.ctx, d.request, func() (err error) {
		if d.body == nil {
			err = d.open()
		}
		if err == nil {
			n, err = d.body.Read(b)
		}
		if err != nil {
			_ = d.Close()
		}
		if n > 0 {
			return nil
		}
		return err
	})
	d.request.from += int64(n)
	return n, err
}

func (d *download) Close() (err error) {
	if d.body != nil {
		err = d.body.Close()
		d.body = nil
	}
	return err
}
