package netio

import (
	"context"
	"errors"
	"fmt"
	"net"

	"duva/cluster/netio/internal/wire"
)

// dialShard connects to the leader of a shard, which serves the connection like that of a client.
func (s *Server) dialShard(ctx context.Context, shard int) (net.Conn, error) {
	address, here := s.node.Leader(shard)
	switch {
	case here:
		return s.dialSelf()
	case address == "" || s.peers == nil:
		return nil, fmt.Errorf("no leader of shard %d is known", shard)
	}
	ctx, cancel := context.WithTimeout(ctx, wire.ConnectTime)
	defer cancel()
	return s.peers.dialClient(ctx, address)
}

// dialSelf connects this process with its own server.
func (s *Server) dialSelf() (net.Conn, error) {
	near, far, err := pair()
	if err != nil {
		return nil, err
	}
	c, ok := s.enterRelayed(far)
	if !ok {
		_, _ = near.Close(), far.Close()
		return nil, errors.New("the server stops")
	}
	go c.serve()
	return near, nil
}

// pair returns both ends of a TCP connection within this process.
func pair() (near, far net.Conn, err error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, nil, err
	}
	defer l.Close()
	if near, err = net.Dial("tcp", l.Addr().String()); err != nil {
		return nil, nil, err
	}
	for {
		if far, err = l.Accept(); err != nil {
			_ = near.Close()
			return nil, nil, err
		}
		if far.RemoteAddr().String() == near.LocalAddr().String() {
			return near, far, nil
		}
		_ = far.Close() // another program has found the port
	}
}
