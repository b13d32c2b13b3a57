package findings

// Door describes the authentication and encryption on the cluster port.
type Door struct {
	Unlocked    string // why other nodes need no password although clients do, or ""
	Unencrypted string // why other nodes need no TLS although tls-cluster is set, or ""
}

func findOpenPort(f *Facts, found func(string, string)) {
	if f.Cluster != nil && f.Cluster.Door.Unlocked != "" {
		found("", "Anyone who can reach this server's cluster port can join the cluster and read all keys, because "+
			"the server cannot require the password from other nodes yet: "+f.Cluster.Door.Unlocked+".")
	}
}

func findUnencrypted(f *Facts, found func(string, string)) {
	if f.Cluster != nil && f.Cluster.Door.Unencrypted != "" {
		found("", "This server cannot require TLS from other nodes yet: "+f.Cluster.Door.Unencrypted+".")
	}
}
