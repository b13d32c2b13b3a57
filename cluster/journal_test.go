package cluster

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/persist"
)

func TestTheLogTellsThatTheLastRunWasKilled(t *testing.T) {
	for _, tt := range []struct {
		report persist.Report
		lines  int
	}{{persist.Report{Fresh: true}, 0}, {persist.Report{Reason: "the process ends"}, 0}, {persist.Report{}, 1}} {
		var log bytes.Buffer
		logEnd(slog.New(slog.NewTextHandler(&log, nil)), &tt.report)
		assert.Equal(t, tt.lines, strings.Count(log.String(), "unclean shutdown"))
	}
}

func TestTheLogDoesNotCallADamagedEndHarmless(t *testing.T) {
	var log bytes.Buffer
	logReport(slog.New(slog.NewTextHandler(&log, nil)), &persist.Report{Torn: &persist.Damage{File: "log/3.seg"}, TailDamaged: true})
	assert.Regexp(t, `level=ERROR msg="dropped the damaged end of the log.*log/3.seg`, log.String())
	assert.NotContains(t, log.String(), "no acknowledged write was lost")
}
