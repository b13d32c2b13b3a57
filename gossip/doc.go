// Package gossip finds out which members of a cluster are alive, within a known time. It decides nothing else: no packet, true or
// forged, changes the topology, a term, a vote or a leader.
//
// In every period each node sends a packet to each other one: a beat. It has the number of the beat, and for every other member the
// number and the age of the latest beat that the sender knows of. So if the packets of a member do not arrive, a node still learns from
// the others that it is alive.
//
//	m := gossip.New(options)
//	m.SetMembers(now, members, &out)
//	for {
//		// send out.Packet to all addresses in out.To, and log out.Events
//		select {
//		case <-timer at out.Wake:
//			m.Tick(now, &out)
//		case d := <-datagrams:
//			m.Receive(now, d.from, d.bytes, &out)
//		case node := <-bytes of a member over TCP:
//			m.Linked(now, node.id, node.life, &out)
//		}
//	}
//
// # Contract
//
//   - Never early. A node declares a member dead no sooner than ttl after the last sign of life. Pauses of the node itself only lengthen
//     this time, and a member with a long period may be silent for five of its periods.
//   - Never late. Every node declares a crashed member dead within ttl + 2 periods.
//   - Only a view. Nodes may disagree, and the next sign of life ends a death. Nobody is banned.
//
// Signs of life are new authentic packets, bytes over TCP, and beats that another member reports. A report has
// the age of the beat, so old ones do not hide a death.
//
// # Lives
//
// The life is the number of a member's run. A greater life overrides everything that is known about earlier ones. A node that stops
// announces this, and only a greater life takes it back. The life that a TCP link has proved replaces a greater one that only packets have
// claimed, because these may be forged if there is no secret.
//
// # Packet
//
//	 0  2  'D' 'V'        2  1  version 1      3  1  protection: 1 AES-256-GCM, 2 CRC-32C
//	 4  4  cluster tag: the first 4 bytes of SHA-256(cluster)
//	 8  8  sender        16  4  life          20  4  salt, random per run
//	24  2  0             26  6  number of the packet in its run
//	32  1  type          33  2  length        35     message, then 16 bytes of tag, or 4 of checksum
//
//	type 12, beat:   number 4, period in ms 2, and for each other member: id 8, life 4, number of its latest beat 4, age of that in ms 4
//	type 10, leave:  id 8, life 4, 0 4
//
// Numbers are big-endian. A receiver ignores other types, such as those of earlier releases: then the packet is only a sign of life.
//
// If the cluster has a secret, packets are encrypted with HKDF-SHA256(SHA-256(secret), salt cluster, info "gossip1" sender life salt). Each
// run therefore has its own key, and the number of the packet is the nonce. Header and cluster are authenticated too. Without a secret,
// the packet ends with a checksum of the header, the message and the cluster, and anybody who can send a packet can forge one.
//
// A receiver accepts a packet only if its number is greater than all before. After a restart of the receiver, an attacker can replay
// packets of a run that is still the sender's newest.
//
// # Limits
//
// The package is made for up to 255 members. Beyond 24, the period grows by Options.Period for each further 23, and a
// beat reports only the 23 members that follow its sender. So the traffic of a node stays the same, and five such
// periods replace a ttl that is shorter.
//
// Receiving a packet sends nothing and
// allocates nothing. The package provides no leader, no lock and no quorum.
package gossip
