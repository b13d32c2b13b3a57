package clustertest

import (
	"strconv"
	"strings"
	"time"
)

// correctClocks sets all server clocks an hour ahead, performs a write, and then corrects the clocks one by one. A lock
// taken afterwards must expire on time, and a key that expired while the clocks were ahead must not come back.
func (w *World) correctClocks() {
	set := func(ahead time.Duration) {
		for _, s := range w.servers {
			s.host.Ahead = ahead
			w.pass(w.upTo(200 * time.Millisecond))
		}
		w.pass(2 * time.Second) // let the servers learn each other's clocks
	}
	w.insist("SET", "{clock}minute", "v", "EX", "60")
	deadline := func(key string) int {
		seconds, _ := strconv.Atoi(strings.Trim(w.insist("EXPIRETIME", key), ":\r\n"))
		return seconds
	}
	end := deadline("{clock}minute")
	set(time.Hour)
	// Wait for the log's time to jump ahead too. The clock of a server that has just left can hold it back for a while.
	w.until(restWithin, func() string {
		if w.insist("SET", "{clock}any", "v", "EX", "60"); deadline("{clock}any") < end+120 {
			return "the time of the log has not followed the clocks"
		}
		return ""
	})
	set(0)
	w.order(w.anyServer(), func(string) {}, "FAILOVER")
	w.insist("SET", "{clock}lock", "v", "PX", "200")
	w.pass(time.Second)
	w.sometimes("clocks corrected")
	if got := w.insist("MGET", "{clock}lock", "{clock}minute"); got != "*2\r\n$-1\r\n$-1\r\n" && !w.Failed() {
		w.Failf("after the clocks were corrected, a lock and a key that have expired are %q", got)
	}
}

// insist sends a command to random servers until one replies without an error.
func (w *World) insist(args ...string) (reply string) {
	w.until(restWithin, func() string {
		reply = w.ask(w.anyServer(), args...)
		if reply == "" || strings.HasPrefix(reply, "-") {
			return args[0] + " fails: " + reply
		}
		return ""
	})
	return reply
}
