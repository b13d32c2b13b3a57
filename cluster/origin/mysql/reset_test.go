package mysql

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAResetOfTheBinlogEndsFollowing(t *testing.T) {
	for _, tt := range []struct {
		name, from, to, offset, resets string
		reset                          bool
	}{
		{"idle", "log.000001", "log.000001", "200", "0", false},
		{"grown", "log.000001", "log.000001", "300", "0", false},
		{"rotated", "log.000001", "log.000002", "100", "0", false},
		{"another kind of RESET", "log.000002", "log.000002", "200", "1", false},
		{"shorter", "log.000001", "log.000001", "100", "0", true},
		{"equally long", "log.000001", "log.000001", "200", "1", true},
		{"longer", "log.000001", "log.000001", "300", "1", true},
		{"earlier file", "log.000002", "log.000001", "300", "1", true},
		{"later file", "log.000001", "log.000007", "100", "1", true},
	} {
		a := answers{"Com_reset": oneRow("Com_reset", "0")}
		s := &logSource{monitor: scriptedMonitor(t, a)}
		s.stream = &stream{Conn: s.conn.Conn}
		a["MASTER STATUS"] = oneRow(tt.from, "200", "", "")
		_, err := s.Flushed()
		require.NoError(t, err)

		a["MASTER STATUS"] = oneRow(tt.to, tt.offset, "", "")
		a["Com_reset"] = oneRow("Com_reset", tt.resets)
		_, err = s.Flushed()
		assert.Equal(t, tt.reset, err != nil, "%s: %v", tt.name, err)
		err = errors.Join(s.Mark("token"))
		assert.Equal(t, tt.reset, err != nil, "%s, asked again: %v", tt.name, err)
	}
}
