package store

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"duva/cluster/internal/storage/backup/store/storetest"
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
