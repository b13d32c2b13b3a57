// Package sentinel implements the protocol of the port opened by the sentinel-port setting. It supports only the
// commands that client libraries send to redis-sentinel.
//
// The port requires no password, so a [Session] has access only to a view.View, and cannot reach keys, settings or
// application channels. The only messages that it delivers come from view.Switch and view.ReplicaEvents.
//
//	s := sentinel.Session{ID: 1, Version: "7.4.0"}
//	for !s.Closing() {
//		s.Run(currentView(), nextCommand(), &out)
//	}
//
// # Design
//
// An ordinary session with a restricted user would need less code. But libraries send PSUBSCRIBE * to a Sentinel, and
// would then receive every application's messages without a password.
package sentinel
