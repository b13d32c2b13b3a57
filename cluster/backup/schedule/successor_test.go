package schedule

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/config"
)

func TestNoSuccessorHidesTheKeysOfItsPredecessor(t *testing.T) {
	for _, tt := range []struct {
		history string // the keys of each backup; "|" begins the next cluster, and "," its next backup
		want    string
		doubt   int // the keys of the backup that a warning names; 0: there is none
	}{
		{"|", "", 0},
		{"abcd|", "abcd", 0},
		{"abcd|,||", "abcd", 0},
		{"abcd|x,", "abcd", 0},
		{"abcd||abc", "abc", 0},
		{"abcd|x", "x", 4},
		{"abcd||x|xy", "xy", 4},
		{"abcd|abcde,", "abcde", 0},
		{"abcd|abcde,|", "abcde", 0},
		{"abcd,", "", 4},
	} {
		s := newServer(t, t.TempDir(), config.S3{})
		for i, backups := range strings.Split(tt.history, "|") {
			s.state.Cluster = strconv.Itoa(i)
			s.restart()
			for keys := range strings.SplitSeq(backups, ",") {
				s.after(1, keys)
			}
		}
		assert.Equal(t, dumpOf(tt.want), s.fetch(), tt.history)
		require.NoError(t, CheckSource(t.Context(), s.cfg))
		if tt.doubt == 0 {
			assert.Empty(t, s.cfg.Warnings, tt.history)
		} else {
			assert.Contains(t, strings.Join(s.cfg.Warnings, ""), fmt.Sprintf(".rdb has %d;", tt.doubt), tt.history)
		}
	}
}
