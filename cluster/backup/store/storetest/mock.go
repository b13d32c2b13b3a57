// Package storetest provides S3 servers on the loopback address: a mock with fault injection, and a real server.
package storetest

import (
	"bytes"
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"html"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/config"
)

// The bucket and credentials that both servers use.
const (
	Bucket = "backups"
	KeyID  = "test-id"
	Secret = "test/secret+key"
)

// Settings returns the S3 settings for an endpoint and an access key.
func Settings(t testing.TB, endpoint, id, secret string) config.S3 {
	file := filepath.Join(t.TempDir(), "credentials")
	text := "[default]\naws_access_key_id = " + id + "\naws_secret_access_key = " + secret + "\n"
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	return config.S3{Endpoint: endpoint, Region: "us-east-1", CredentialsFile: file}
}

// Fault handles a request instead of the mock. It can call serve to send the normal reply.
type Fault func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc)

// Mock is an in-memory S3 server. It checks the access key ID, but not the signature. It requires checksums, like a
// bucket with Object Lock.
type Mock struct {
	Settings config.S3

	mu      sync.Mutex // held during a request
	fault   Fault
	objects map[string][]byte
	uploads map[string]map[int][]byte // parts by object key, which doubles as the upload ID
}

// StartMock starts a Mock that runs until the end of the test.
func StartMock(t testing.TB) *Mock {
	m := &Mock{objects: map[string][]byte{}, uploads: map[string]map[int][]byte{}}
	server := httptest.NewServer(m)
	t.Cleanup(server.Close)
	m.Settings = Settings(t, server.URL, KeyID, Secret)
	return m
}

// SetFault routes later requests to f, one at a time, unless the mock rejects their body or checksum first. A nil f
// restores normal behavior.
func (m *Mock) SetFault(f Fault) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.fault = f
}

// ServeHTTP implements http.Handler.
func (m *Mock) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	sum := md5.Sum(body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case err != nil:
		Refuse(w, http.StatusBadRequest, "IncompleteBody")
	case r.Method == http.MethodPut && r.Header.Get("Content-MD5") != base64.StdEncoding.EncodeToString(sum[:]):
		Refuse(w, http.StatusBadRequest, "InvalidRequest")
	case m.fault != nil:
		m.fault(w, r, m.serve)
	default:
		m.serve(w, r)
	}
}

// Refuse replies with an S3 error.
func Refuse(w http.ResponseWriter, status int, code string) {
	w.WriteHeader(status)
	fmt.Fprintf(w, "\n <Error><Code>%s</Code></Error>", code)
}

func (m *Mock) serve(w http.ResponseWriter, r *http.Request) {
	bucket, key, _ := strings.Cut(r.URL.Path[1:], "/")
	query := r.URL.Query()
	switch {
	case !strings.Contains(r.Header.Get("Authorization"), "Credential="+KeyID+"/"):
		Refuse(w, http.StatusForbidden, "InvalidAccessKeyId")
	case bucket != Bucket:
		Refuse(w, http.StatusNotFound, "NoSuchBucket")
	case query.Has("uploads") || query.Has("uploadId"):
		m.serveUpload(w, r, key)
	case key == "":
		m.list(w, query)
	case r.Method == http.MethodPut:
		m.objects[key], _ = io.ReadAll(r.Body)
	case r.Method == http.MethodDelete:
		delete(m.objects, key)
	case m.objects[key] == nil:
		Refuse(w, http.StatusNotFound, "NoSuchKey")
	default:
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(m.objects[key]))
	}
}

// pageKeys is small, so that most listings have several pages.
const pageKeys = 3

func (m *Mock) list(w io.Writer, query url.Values) {
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(m.objects)), func(key string) bool {
		return !strings.HasPrefix(key, query.Get("prefix")) || key <= query.Get("continuation-token")
	})
	fmt.Fprint(w, "<ListBucketResult>")
	if len(keys) > pageKeys {
		keys = keys[:pageKeys]
		fmt.Fprintf(w, "<IsTruncated>true</IsTruncated><NextContinuationToken>%s</NextContinuationToken>",
			html.EscapeString(keys[pageKeys-1]))
	}
	for _, key := range keys {
		fmt.Fprintf(w, "<Contents><Key>%s</Key></Contents>", html.EscapeString(key))
	}
	fmt.Fprint(w, "</ListBucketResult>")
}

func (m *Mock) serveUpload(w http.ResponseWriter, r *http.Request, key string) {
	parts := m.uploads[key]
	switch {
	case key == "":
		fmt.Fprint(w, "<ListMultipartUploadsResult>")
		for key := range m.uploads {
			fmt.Fprintf(w, "<Upload><Key>%s</Key><UploadId>%[1]s</UploadId></Upload>", html.EscapeString(key))
		}
		fmt.Fprint(w, "</ListMultipartUploadsResult>")
	case r.URL.Query().Has("uploads"):
		m.uploads[key] = map[int][]byte{}
		fmt.Fprintf(w, "<InitiateMultipartUploadResult><UploadId>%s</UploadId></InitiateMultipartUploadResult>",
			html.EscapeString(key))
	case parts == nil:
		Refuse(w, http.StatusNotFound, "NoSuchUpload")
	case r.Method == http.MethodPut:
		number, _ := strconv.Atoi(r.URL.Query().Get("partNumber"))
		parts[number], _ = io.ReadAll(r.Body)
	case r.Method == http.MethodPost:
		m.objects[key] = nil
		for i := range len(parts) {
			m.objects[key] = append(m.objects[key], parts[i+1]...)
		}
		fmt.Fprint(w, "<CompleteMultipartUploadResult/>")
		fallthrough
	default:
		delete(m.uploads, key)
	}
}
