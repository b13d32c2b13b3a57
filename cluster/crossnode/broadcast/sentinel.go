package broadcast

import (
	"slices"
	"strings"
)

// sentinelEvents lists the channels on which Redis or Valkey Sentinel publishes events, without the leading + or -.
var sentinelEvents = strings.Fields(`
	config-update-from convert-to-slave dup-sentinel elected-leader failover-abort-no-good-slave
	failover-abort-not-elected failover-abort-slave-timeout failover-detected failover-end failover-end-for-timeout
	failover-state-reconf-slaves failover-state-select-slave failover-state-send-slaveof-noone
	failover-state-wait-promotion fix-slave-config monitor new-epoch odown promoted-slave reboot redirect-to-master
	replica-reconf-done reset-master role-change sdown selected-slave sentinel sentinel-address-switch
	sentinel-address-update sentinel-invalid-addr set slave slave-reconf-done slave-reconf-inprog slave-reconf-sent
	slave-reconf-sent-be slave-reconf-sent-timeout switch-master tilt try-failover vote-for-leader`)

// OfSentinel reports whether Sentinel clients interpret messages on a channel as topology updates. Such clients send
// their password to the addresses in these messages.
func OfSentinel(channel string) bool {
	signed := strings.HasPrefix(channel, "+") || strings.HasPrefix(channel, "-")
	return signed && slices.Contains(sentinelEvents, channel[1:])
}
