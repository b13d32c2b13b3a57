package store

import (
	"bytes"
	"cmp"
	"encoding/pem"
	"errors"
	"html"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/backup/store/storetest"
	"duva/config"
)

var patient = Timeouts{Stall: time.Minute, Retry: time.Minute, Backoff: time.Microsecond}

// openBucket opens a store whose prefix needs escapes in URLs and in XML.
func openBucket(t *testing.T, settings config.S3, partBytes int, p Timeouts) Store {
	s, err := Open("s3://"+storetest.Bucket+"/a b+c/ü&=~", settings, p)
	require.NoError(t, err)
	s.(*s3Store).minPart = partBytes
	return s
}

func noise(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b)
	return b
}

// put writes a file, and calls then before its end.
func put(t *testing.T, s Store, name string, content []byte, then func() error) error {
	return s.Put(t.Context(), name, 0, func(w io.Writer) error {
		_, err := w.Write(content)
		return cmp.Or(err, then())
	})
}

func nothing() error { return nil }

func roundTrip(t *testing.T, s Store, name string, want []byte) {
	require.NoError(t, put(t, s, name, want, nothing))
	content, size, err := s.Get(t.Context(), name)
	require.NoError(t, err)
	defer content.Close()
	got, err := io.ReadAll(content)
	require.NoError(t, err)
	assert.EqualValues(t, len(want), size)
	assert.True(t, bytes.Equal(want, got), name)
}

// conforms checks the contract of Store.
func conforms(t *testing.T, s Store, partBytes int) {
	ctx, long := t.Context(), noise(2*partBytes+1)
	for name, size := range map[string]int{"a": 1, "b": partBytes, "c": 2 * partBytes, "d": len(long)} {
		roundTrip(t, s, name, long[:size])
	}
	abort := func() error { return s.Abort(ctx, func(name string) bool { return name == "aborted" }) }
	assert.NoError(t, put(t, s, "spared", long, abort))
	assert.Error(t, put(t, s, "aborted", long, abort))
	broken := errors.New("the source has failed")
	assert.ErrorIs(t, put(t, s, "failed", long, func() error { return broken }), broken)
	assert.NoError(t, s.Abort(ctx, func(name string) bool { return assert.Fail(t, "an upload is left", name) }))
	assert.NoError(t, s.Delete(ctx, "b"))
	assert.NoError(t, s.Delete(ctx, "b"))
	_, _, err := s.Get(ctx, "b")
	assert.Error(t, err)
	names, err := s.List(ctx)
	require.NoError(t, err)
	assert.Equal(t, []string{"a", "c", "d", "spared"}, names)
}

func TestADirectoryIsAStore(t *testing.T) { conforms(t, directory(t.TempDir()), 100) }

func TestABucketIsAStore(t *testing.T) {
	conforms(t, openBucket(t, storetest.StartMock(t).Settings, 100, patient), 100)
}

func TestEachRequestSurvivesATemporaryFailure(t *testing.T) {
	for name, fault := range map[string]storetest.Fault{
		"503": func(w http.ResponseWriter, _ *http.Request, _ http.HandlerFunc) { storetest.Refuse(w, 503, "SlowDown") },
		"429": func(w http.ResponseWriter, _ *http.Request, _ http.HandlerFunc) { w.WriteHeader(429) },
		"409": func(w http.ResponseWriter, _ *http.Request, _ http.HandlerFunc) {
			storetest.Refuse(w, 409, "OperationAborted")
		},
		"digest": func(w http.ResponseWriter, _ *http.Request, _ http.HandlerFunc) {
			storetest.Refuse(w, 400, "BadDigest")
		},
		"307": func(w http.ResponseWriter, _ *http.Request, _ http.HandlerFunc) {
			storetest.Refuse(w, 307, "TemporaryRedirect")
		},
		"a 200 that is cut off": func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
			if r.Method != http.MethodPost {
				panic(http.ErrAbortHandler)
			}
			_, _ = io.WriteString(w, "<?xml version=\"1.0\"?>\n   ")
		},
		"hang-up": func(http.ResponseWriter, *http.Request, http.HandlerFunc) { panic(http.ErrAbortHandler) },
		"error in a 200, or half a download": func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
			if r.Method != http.MethodGet {
				storetest.Refuse(w, 200, "InternalError")
				return
			}
			whole := httptest.NewRecorder()
			serve(whole, r)
			w.Header().Set("Content-Length", whole.Header().Get("Content-Length"))
			_, _ = w.Write(whole.Body.Next(120))
		},
	} {
		mock, requests := storetest.StartMock(t), 0
		mock.SetFault(func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
			requests++
			if requests%2 == 1 {
				fault(w, r, serve)
				return
			}
			serve(w, r)
		})
		roundTrip(t, openBucket(t, mock.Settings, 100, patient), name, noise(250))
	}
}

func TestOnlyAWholeListingCounts(t *testing.T) {
	mock := storetest.StartMock(t)
	for _, page := range []string{"", "<html>Welcome</html>", "<ListBucketResult><Contents>",
		"<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"} {
		mock.SetFault(func(w http.ResponseWriter, _ *http.Request, _ http.HandlerFunc) { _, _ = io.WriteString(w, page) })
		_, err := openBucket(t, mock.Settings, 100, Timeouts{Stall: time.Minute}).List(t.Context())
		assert.Error(t, err, page)
	}
}

func TestTheNamesOfOthersDoNotBreakAListing(t *testing.T) {
	mock := storetest.StartMock(t)
	s := openBucket(t, mock.Settings, 100, patient)
	mock.SetFault(func(w http.ResponseWriter, _ *http.Request, _ http.HandlerFunc) {
		_, _ = io.WriteString(w, "<ListBucketResult>")
		for _, name := range []string{"&#x1;", "&#27;", "\x02", "\xff", "&#xFFFF;", "ours&#x2e;rdb"} {
			_, _ = io.WriteString(w, "<Contents><Key>"+html.EscapeString(s.(*s3Store).prefix)+name+"</Key></Contents>")
		}
		_, _ = io.WriteString(w, "</ListBucketResult>")
	})
	names, err := s.List(t.Context())
	require.NoError(t, err)
	assert.Contains(t, names, "ours.rdb")
}

func TestUploadsAreAbortedIfTheStoreListsNoneByPrefix(t *testing.T) {
	mock := storetest.StartMock(t)
	mock.SetFault(func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
		if query := r.URL.Query(); query.Has("uploads") && query.Get("prefix") != "" {
			_, _ = io.WriteString(w, "<ListMultipartUploadsResult/>")
			return
		}
		serve(w, r)
	})
	conforms(t, openBucket(t, mock.Settings, 100, patient), 100)
}

func TestAStoreMayRefuseAllRequestsBeyondThePrefix(t *testing.T) {
	for status, code := range map[int]string{400: "InvalidArgument", 401: "Unauthorized", 403: "AccessDenied", 404: ""} {
		mock := storetest.StartMock(t)
		mock.SetFault(func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
			if r.URL.Query().Has("prefix") {
				serve(w, r)
				return
			}
			storetest.Refuse(w, status, code)
		})
		s := openBucket(t, mock.Settings, 100, patient)
		assert.NoError(t, s.Abort(t.Context(), func(string) bool { return true }), status)
	}
}

func TestASilentServerIsAnError(t *testing.T) {
	mock := storetest.StartMock(t)
	mock.SetFault(func(_ http.ResponseWriter, r *http.Request, _ http.HandlerFunc) { <-r.Context().Done() })
	_, err := openBucket(t, mock.Settings, 100, Timeouts{Stall: 10 * time.Millisecond}).List(t.Context())
	assert.ErrorContains(t, err, "timeout")
}

func TestTheCertificateIsVerified(t *testing.T) {
	server := httptest.NewUnstartedServer(storetest.StartMock(t))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	settings := storetest.Settings(t, server.URL, storetest.KeyID, storetest.Secret)
	_, err := openBucket(t, settings, 100, patient).List(t.Context())
	assert.ErrorContains(t, err, "s3-ca-cert-file")
	settings.CACertFile = filepath.Join(t.TempDir(), "ca.pem")
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	require.NoError(t, os.WriteFile(settings.CACertFile, text, 0o600))
	roundTrip(t, openBucket(t, settings, 100, patient), "a", noise(250))
}

// The requests, the key and the signatures are the examples of AWS for S3. Nothing is sent.
func TestSignaturesMatchTheExamplesOfAWS(t *testing.T) {
	key := credentials{id: "AKIAIOSFODNN7EXAMPLE", secret: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}
	bucket := url.URL{Scheme: "https", Host: "examplebucket.s3.amazonaws.com"}
	for want, query := range map[string]url.Values{
		"fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543": {"lifecycle": {""}},
		"34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7": {"prefix": {"J"}, "max-keys": {"2"}},
	} {
		r := httptest.NewRequest(http.MethodGet, canonical(bucket, "", query), nil)
		key.sign(r, nil, "us-east-1", time.Date(2013, 5, 24, 0, 0, 0, 0, time.UTC))
		assert.Contains(t, r.Header.Get("Authorization"), "Signature="+want)
	}
}

func TestTheKeyComesFromAFileOrTheEnvironment(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "id\n")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	t.Setenv("AWS_SESSION_TOKEN", "token")
	got, err := readCredentials("")
	require.NoError(t, err)
	assert.Equal(t, credentials{"id", "secret", "token"}, got)
	file := filepath.Join(t.TempDir(), "credentials")
	for text, want := range map[string]credentials{
		"\ufeff[default]\r\naws_access_key_id = a\r\naws_secret_access_key = b=\r\n[x]\naws_access_key_id=c": {"a", "b=", ""},

		"export AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY='b'\n#AWS_SESSION_TOKEN=c": {"a", "b", ""},
		"[other]\naws_access_key_id = a\naws_secret_access_key = b":                   {},
	} {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		got, err := readCredentials(file)
		assert.Equal(t, want, got, text)
		assert.Equal(t, want.id == "", err != nil, text)
	}
}
