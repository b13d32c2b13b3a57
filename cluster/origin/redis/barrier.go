package redis

import (
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin/driver"
	"duva/resp"
)

// barrierText is the argument of the PING that acts as a barrier, which waits until all earlier changes have been
// reported. The server queues an invalidation before it replies to the writer, so the reply to this PING comes after
// the invalidations for all acknowledged writes.
const barrierText = "barrier"

// barrier sends a barrier. The goroutine in conn.Follow reads its reply.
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

// completeBarrier completes the oldest barrier.
func (k *trackingConn) completeBarrier() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.barriers) == 0 {
		return outbound.ErrUnexpected
	}
	k.barriers[0](nil)
	k.barriers = k.barriers[1:]
	return nil
}
