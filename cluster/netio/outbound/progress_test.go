package outbound

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestProgressLogsOnceInEachPeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lines strings.Builder
		p := NewProgress(slog.New(slog.NewTextHandler(&lines, nil)), "copying")
		for range 5 {
			<-time.After(progressPeriod / 2)
			_, _ = p.Write(make([]byte, 100))
		}
		assert.Regexp(t, `^.*copying bytes=200\n.*copying bytes=400\n$`, lines.String())
	})
}
