package schedule

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/backup/store"
	"duva/cluster/backup/store/storetest"
)

func TestTheCheckTriesEachRequestOfAMultipartUpload(t *testing.T) {
	for _, denied := range []struct{ method, parameter string }{
		{http.MethodPost, "uploads"}, {http.MethodPut, "partNumber"}, {http.MethodPost, "uploadId"},
	} {
		mock := storetest.StartMock(t)
		mock.SetFault(func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
			if r.Method == denied.method && r.URL.Query().Has(denied.parameter) {
				storetest.Refuse(w, http.StatusForbidden, "AccessDenied")
				return
			}
			serve(w, r)
		})
		s := newServer(t, "s3://"+storetest.Bucket+"/prod", mock.Settings)
		err := CheckTarget(t.Context(), s.cfg)
		assert.ErrorContains(t, err, "multipart upload", denied)
		assert.ErrorContains(t, err, "AccessDenied", denied)
		s.after(0, "a")
		assert.Len(t, s.files(), 2, "only the backup and its manifest")
	}
}

// MinIO applies a bucket policy to every request of a multipart upload.
func TestAPolicyMayDemandEncryptionOnEveryRequest(t *testing.T) {
	mock := storetest.StartMock(t)
	mock.SetFault(func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
		writes := r.Method == http.MethodPut || r.Method == http.MethodPost
		if writes && r.Header.Get("X-Amz-Server-Side-Encryption") == "" {
			storetest.Refuse(w, http.StatusForbidden, "AccessDenied")
			return
		}
		serve(w, r)
	})
	settings := mock.Settings
	settings.SSE = "AES256"
	s := newServer(t, "s3://"+storetest.Bucket+"/prod", settings)
	assert.NoError(t, CheckTarget(t.Context(), s.cfg))
	to, err := store.Open(s.cfg.Backup.To, settings, checkTimeouts)
	require.NoError(t, err)
	assert.NoError(t, to.Put(t.Context(), "large", 0, func(w io.Writer) error {
		_, err := io.WriteString(w, strings.Repeat("a", 17<<20))
		return err
	}))
}
