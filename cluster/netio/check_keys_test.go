package netio

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/config"
)

func TestCheckFindsACertificateThatHasEnded(t *testing.T) {
	cfg, err := config.Load(newTLSFiles(t).settings(), nil, nil)
	require.NoError(t, err)
	assert.NoError(t, CheckKeys(cfg, time.Now()))
	assert.ErrorContains(t, CheckKeys(cfg, time.Now().AddDate(100, 0, 0)), "the certificate expired on ")
	assert.ErrorContains(t, CheckKeys(cfg, time.Now().AddDate(-100, 0, 0)), "the certificate is not valid until ")
}
