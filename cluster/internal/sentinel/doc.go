// Package sentinel is the protocol of the port that the setting sentinel-port opens: the commands that client libraries send to
// redis-sentinel, and no others.
//
// The port needs no password. So a [Session] knows only a view.View, and can reach neither keys, nor settings, nor the channels of
// applications. Its only messages are those of view.Switch and view.ReplicaEvents.
//
//	s := sentinel.Session{ID: 1, Version: "7.4.0"}
//	for !s.Closing() {
//		s.Run(currentView(), nextCommand(), &out)
//	}
//
// # Design
//
// An ordinary session with a user who may run few commands would need less code. But libraries send PSUBSCRIBE * to a Sentinel, and would
// then receive the messages of all applications without a password.
package sentinel
