package netio

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestEveryRotatedPasswordWorksAndIsReportedUntilTheRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := operate(t, "")
		valid := []string{"a"}
		for _, password := range []string{"b", "c", "a"} {
			o.put("password", password)
			valid = append(valid, password)
			assert.Contains(t, o.findingsAfter(70*time.Second), "secret-changed", password)
			for _, earlier := range valid {
				assert.Equal(t, "+OK\r\n", o.do("AUTH", earlier), "%s while the file has %s", earlier, password)
			}
		}
	})
}
