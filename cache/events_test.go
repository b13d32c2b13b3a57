package cache

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAReplacedValueCausesEvents(t *testing.T) {
	const same, other = "overwritten", "overwritten type_changed"
	for line, want := range map[string]string{
		"SET k 2": same, "SET s 2": other, "MSETEX 2 new 1 k 2": same, "BITOP NOT s k": other, "SUNIONSTORE s s": same, "SUNIONSTORE k s": other,
		"RENAME s k": other, "COPY k s REPLACE": other,
		"SET new 2": "", "SET k 2 NX": "", "INCR k": "", "INCREX k": "", "INCRBYFLOAT k 0.5": "", "APPEND k 2": "", "RENAME k k": "", "SADD s b": "",
	} {
		tc := newTestClient(t)
		tc.do("SET", "k", "1")
		tc.do("SADD", "s", "a")
		tc.all.Notify(EventOverwritten | EventTypeChanged)
		tc.do(strings.Fields(line)...)
		var names []string
		for _, e := range tc.all.TakeEvents(nil) {
			names = append(names, e.Name)
		}
		assert.Equal(t, want, strings.Join(names, " "), line)
	}
}
