package daemon

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/config"
)

func TestCheckNotesOnlyTheChangesThatAffectTheRunningServer(t *testing.T) {
	const old = "duva_version:1.1.0\r\n"
	for _, tt := range []struct {
		info string
		cfg  config.Config
		want string
	}{
		{info: old + "cmdstat_get:calls=1\r\ncmdstat_ft.info:calls=1\r\n"},
		{info: old + "cmdstat_json.del:calls=1\r\n", want: "negative JSON index"},
		{info: old + "cmdstat_ft.search:calls=1\r\n", want: "EF_RUNTIME"},
		{info: old + "cmdstat_evalsha:calls=1\r\n", want: "a script's messages"},
		{info: old, cfg: config.Config{PasswordFile: "password"}, want: "last four passwords"},
		{info: old, cfg: config.Config{Cluster: true, Reads: config.ReadsLocal}, want: "needs a quorum"},
		{info: "duva_version:2.0.0\r\ncmdstat_json.del:calls=1\r\n", cfg: config.Config{PasswordFile: "password"}},
	} {
		noteRunningChanges(&tt.cfg, tt.info)
		if tt.want == "" {
			assert.Empty(t, tt.cfg.Notes, tt.info)
			continue
		}
		require.Len(t, tt.cfg.Notes, 1, tt.info)
		assert.Contains(t, tt.cfg.Notes[0], tt.want)
	}
}
