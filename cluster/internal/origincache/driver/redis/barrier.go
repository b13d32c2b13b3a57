package redis

import (
	"time"

	"duva/cluster/internal/origincache/driver"
	"duva/cluster/internal/outbound"
	"duva/resp"
)

// barrierText is the argument of the PING that is a barrier. A server queues an invalidation before the writer has its
// reply, so the answer follows the notices of all acknowledged writes.
const barrierText = "barrier"

// barrier sends a barrier. Its answer comes to the goroutine that reads the notices.
func (k *trackingConn) barrier(done func(error)) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.ended != nil {
		done(k.ended)
		return
	}
	k.barriers = append(k.barriers, done)
	k.write(resp.AppendCommandString(nil, "PING", barrierText), time.Now().Add(driver.PingPeriod))
}

// passed ends the oldest barrier.
func (k *trackingConn) passed() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.barriers) == 0 {
		return outbound.ErrUnexpected
	}
	k.barriers[0](nil)
	k.barriers = k.barriers[1:]
	return nil
}
