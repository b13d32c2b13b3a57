package binlogcheck

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAnUnsuitableServerIsRefusedWithTheCure(t *testing.T) {
	for _, tt := range []struct{ name, value, fault, setup string }{
		{"version", "5.7.44", "needs MySQL 8.0", "TO `a@b`@`%`;"},
		{"version", "10.5.1-MariaDB", "MariaDB 10.6", "GRANT REPLICATION SLAVE"},
		{"log_bin", "OFF", "add log_bin", "-- Add log_bin"},
		{"binlog_format", "MIXED", "set it to ROW", "\nSET PERSIST binlog_format = 'ROW';"},
		{"binlog_row_image", "MINIMAL", "set it to FULL", "\nSET PERSIST binlog_row_image = 'FULL';"},
		{"gtid_mode", "OFF", "set gtid_mode", "-- SET PERSIST gtid_mode = ON;"},
		{"read_only", "ON", "the primary", "GRANT"},
		{"wsrep_on", "ON", "log_slave_updates", "GRANT"},
	} {
		s := Server{
			"version": "8.0.40", "log_bin": "ON", "binlog_format": "ROW", "binlog_row_image": "FULL",
			"gtid_mode": "ON", "read_only": "OFF",
		}
		assert.NoError(t, s.Check())
		s[tt.name] = tt.value
		assert.ErrorContains(t, s.Check(), tt.fault)
		assert.Contains(t, s.Setup("a@b@%"), tt.setup)
	}
}
