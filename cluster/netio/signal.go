package netio

import "duva/cluster/netio/internal/wire"

func signal(c chan struct{}) { wire.Signal(c) }
