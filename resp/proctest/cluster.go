package proctest

import (
	"strings"

	"duva/resp"
)

// maxRedirects limits the attempts for one command. After them, Do returns the MOVED reply.
const maxRedirects = 8

// ClusterClient is a client that follows MOVED redirects. If a connection fails, the next command reconnects. It never
// retries a command that may have taken effect.
type ClusterClient struct {
	Home    string // address that Do tries first
	clients map[string]*Client
}

// Do runs a command on the server that owns its keys.
func (c *ClusterClient) Do(args ...string) (v resp.Value, err error) {
	address := c.Home
	for range maxRedirects {
		v, err = c.DoAt(address, args...)
		if !strings.HasPrefix(v.Err(), "MOVED ") {
			break
		}
		address = strings.Fields(v.Err())[2]
	}
	return v, err
}

// DoAt runs a command on the server at address, without following redirects.
func (c *ClusterClient) DoAt(address string, args ...string) (resp.Value, error) {
	if c.clients == nil {
		c.clients = map[string]*Client{}
	}
	if c.clients[address] == nil {
		client, err := Dial("tcp", address)
		if err != nil {
			return resp.Value{}, err
		}
		c.clients[address] = client
	}
	v, err := c.clients[address].Do(args...)
	if err != nil && v.Err() == "" {
		c.clients[address].Close()
		delete(c.clients, address)
	}
	return v, err
}

// Close closes all connections.
func (c *ClusterClient) Close() {
	for _, client := range c.clients {
		client.Close()
	}
	clear(c.clients)
}
