package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestLocationsNameABucketAndAPrefix(t *testing.T) {
	for _, tt := range []struct{ endpoint, location, url, prefix string }{
		{"http://s3.test:9000/", "s3://b", "http://s3.test:9000/b", ""},
		{"https://s3.test", "s3://b/", "https://s3.test/b", ""},
		{"https://{bucket}.s3.test", "s3://b//x/y/", "https://b.s3.test", "x/y/"},
	} {
		bucket, prefix, err := S3{Endpoint: tt.endpoint}.Locate(tt.location)
		require.NoError(t, err)
		assert.Equal(t, tt.url, bucket.String())
		assert.Equal(t, tt.prefix, prefix)
	}
}

func TestWrongSettingsForBackupsAreRefusedWithoutTheirSecrets(t *testing.T) {
	for flags, says := range map[string]string{
		"--backup-to s3://b": "requires s3-endpoint",
		"--backup-to s3://b --s3-endpoint https://id:s3cret@s3.test": "with no user",
		"--backup-to s3://b --s3-endpoint s3.test":                   "requires s3-endpoint",
		"--restore-from s3://id:s3cret@b":                            "expected a directory or s3://",
		"--backup-to gs://b":                                         "expected a directory or s3://",
		"--s3-sse aes":                                               "expected AES256, aws:kms or aws:kms:dsse",
		"--s3-sse-kms-key-id k":                                      "requires s3-sse",
		"--s3-sse AES256 --s3-sse-kms-key-id k":                      "requires s3-sse",
		"--s3-sse aws:kms --s3-sse-kms-key-id k\x01":                 "expected a key ID",
		"--backup-to all.rdb":                                        "names each backup itself",
		"--restore-from b --cluster --storage memory --join a:1":     "/api/restore",
	} {
		_, err := Load(strings.Fields(flags), nil, nil)
		require.ErrorContains(t, err, says, flags)
		assert.NotContains(t, err.Error(), "s3cret")
	}
}

func TestServerSideEncryptionIsConfigurable(t *testing.T) {
	for _, want := range [][2]string{
		{"", ""}, {"AES256", ""}, {"aws:kms", ""}, {"aws:kms", "alias/backups"},
		{"aws:kms:dsse", "arn:aws:kms:eu-west-1:111122223333:key/1234abcd"},
	} {
		c, err := Load([]string{"--s3-sse", want[0], "--s3-sse-kms-key-id", want[1]}, nil, nil)
		require.NoError(t, err, want)
		assert.Equal(t, want, [2]string{c.S3.SSE, c.S3.SSEKMSKeyID})
	}
}
