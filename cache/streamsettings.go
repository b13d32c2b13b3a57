package cache

import (
	"duva/cache/internal/streams"
	"duva/cache/stream"
)

// StreamSettings are the settings that affect the results of commands on streams. The zero value has the defaults of Redis.
type StreamSettings struct {
	Nodes stream.NodeLimit // stream-node-max-entries

	// Window is the one that new streams get: stream-idmp-duration and stream-idmp-maxsize. Its zero value stands for stream.DefaultWindow.
	Window stream.Window
}

// StreamSettingsOf converts the values of the settings.
func StreamSettingsOf(nodeEntries, idmpDuration, idmpMaxSize int64) StreamSettings {
	to := StreamSettings{Nodes: stream.LimitOf(nodeEntries)}
	if w := (stream.Window{Seconds: idmpDuration, Names: idmpMaxSize}); w != stream.DefaultWindow {
		to.Window = w
	}
	return to
}

// SetStreamSettings changes the settings for all following commands. All replicas must run a command with the same values.
func (s *Space) SetStreamSettings(to StreamSettings) {
	for _, st := range s.stores {
		st.streams = streams.Settings(to)
	}
}
