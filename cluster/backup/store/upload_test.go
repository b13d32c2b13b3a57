package store

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/backup/store/storetest"
)

func TestAnUploadSurvivesTheLossOfItsLastReply(t *testing.T) {
	mock, lost := storetest.StartMock(t), false
	mock.SetFault(func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
		if r.Method == http.MethodPost && r.URL.Query().Has("uploadId") && !lost {
			lost = true
			serve(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		serve(w, r)
	})
	roundTrip(t, openBucket(t, mock.Settings, 100, patient), "a", noise(250))
}

// S3 expects the encryption headers on PutObject and CreateMultipartUpload, and rejects them on other requests.
func TestOnlyRequestsThatCreateAnObjectAskForEncryption(t *testing.T) {
	const header = "x-amz-server-side-encryption"
	for _, tt := range []struct{ sse, keyID string }{{"", ""}, {"AES256", ""}, {"aws:kms", "alias/backups"}} {
		mock := storetest.StartMock(t)
		mock.SetFault(func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
			creates := r.Method == http.MethodPut && !r.URL.Query().Has("partNumber") ||
				r.Method == http.MethodPost && r.URL.Query().Has("uploads")
			for name, value := range map[string]string{header: tt.sse, header + "-aws-kms-key-id": tt.keyID} {
				if creates && value != "" {
					assert.Equal(t, value, r.Header.Get(name), "%s %s", r.Method, r.URL)
					assert.Contains(t, r.Header.Get("Authorization"), name, "the header must be signed")
				} else {
					assert.Empty(t, r.Header.Values(name), "%s %s", r.Method, r.URL)
				}
			}
			serve(w, r)
		})
		settings := mock.Settings
		settings.SSE, settings.SSEKMSKeyID = tt.sse, tt.keyID
		conforms(t, openBucket(t, settings, 100, patient), 100)
	}
}
