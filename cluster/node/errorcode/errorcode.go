// Package errorcode distinguishes the server's own error codes from those made up by scripts. An error's code is its
// first word, so a script's code may be a key or a value, as in redis.error_reply(KEYS[1] .. " is locked").
package errorcode

import (
	"slices"
	"strconv"
	"strings"
)

// own lists the codes used by this server and by Redis.
var own = strings.Fields(`ASK BUSY BUSYGROUP BUSYKEY CLUSTERDOWN CROSSSLOT DENIED ERR EXECABORT INPROG INVALIDOBJ IOERR
	LOADING MASTERDOWN MISCONF MOVED NOAUTH NOGOODSLAVE NOGROUP NOMASTERLINK NOPERM NOPROTO NOQUORUM NOREPLICAS NOSCRIPT
	NOTBUSY OOM ORIGIN READONLY TESTFAILED TRYAGAIN UNBLOCKED UNKILLABLE UNKNOWN WRONGPASS WRONGTYPE`)

// HideOthers returns INFO output in which all codes other than the server's own are summed into one errorstat_other
// line.
func HideOthers(info string) string {
	const start, middle = "errorstat_", ":count="
	var lines []string
	var sum int64
	sumLine := -1
	for line := range strings.Lines(info) {
		rest, isCount := strings.CutPrefix(line, start)
		code, figure, hasCount := strings.CutLast(rest, middle)
		if !isCount || !hasCount || slices.Contains(own, code) {
			lines = append(lines, line)
			continue
		}
		if sumLine < 0 {
			sumLine = len(lines)
			lines = append(lines, "")
		}
		count, _ := strconv.ParseInt(strings.TrimSpace(figure), 10, 64)
		sum += count
		lines[sumLine] = start + "other" + middle + strconv.FormatInt(sum, 10) + "\r\n"
	}
	return strings.Join(lines, "")
}
