//go:build interop

package store

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/backup/store/storetest"
)

func TestSeaweedIsAStore(t *testing.T) {
	const partBytes = 5 << 20 // the least that S3 allows
	settings := storetest.StartSeaweed(t)
	s := openBucket(t, settings, partBytes, patient)
	conforms(t, s, partBytes)
	for i := range 1000 {
		require.NoError(t, put(t, s, strconv.Itoa(i), nil, nothing))
	}
	names, err := s.List(t.Context())
	require.NoError(t, err)
	assert.Equal(t, 1004, len(names))

	for _, tt := range []struct{ bucket, id, secret, says string }{
		{storetest.Bucket, storetest.KeyID, "wrong", "correct the secret access key"},
		{storetest.Bucket, "wrong", storetest.Secret, "correct the access key id"},
		{"wrong", storetest.KeyID, storetest.Secret, "create the bucket"},
	} {
		s, err := Open("s3://"+tt.bucket, storetest.Settings(t, settings.Endpoint, tt.id, tt.secret), patient)
		require.NoError(t, err)
		_, err = s.List(t.Context())
		assert.ErrorContains(t, err, tt.says)
	}
}
