package clustertest

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/acl"
	"duva/cluster/level"
	"duva/cluster/node/nodetest"
	"duva/persist/vfs"
)

var (
	beforeRecords = Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: true, Upgrades: true}
	inMemory      = Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: true, Volatile: true}

	editedClusters = map[string]Plan{
		"replicated":        threeAsOne,
		"sharded":           {Servers: 4, Shards: 2, Factor: 3},
		"in memory":         inMemory,
		"at an older level": beforeRecords,
	}
)

// configure writes the aclfile for a server's next startup. Each user is a name and some rules, as in "app >secret".
func (s *server) configure(users ...string) {
	text := ""
	for _, user := range users {
		name, rules, _ := strings.Cut(user, " ")
		text += fmt.Sprintf("user %s on +ping %s\n", name, rules)
	}
	s.etc, s.flags = vfs.NewSim(nil, vfs.Faults{}, vfs.Seeded(1)), []string{"--aclfile", "users.acl"}
	if err := vfs.WriteFile(s.etc, "users.acl", []byte(text)); err != nil {
		panic(err)
	}
}

// runConfigured starts a cluster whose servers have been prepared by configure. ACL SETUSER then creates the user
// viewer, so that the cluster replicates its users.
func runConfigured(t *testing.T, p Plan, seeds int, configure func(*server), f func(*testing.T, *World)) {
	p.SyncMax, p.Segment, p.Snapshot = time.Millisecond, 256<<10, cmp.Or(p.Snapshot, 16<<20)
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: seeds}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, p)
		for _, s := range w.servers {
			if p.Upgrades {
				s.level = level.ConfiguredUsers - 1
			}
			configure(s)
			s.start()
		}
		w.until(restWithin, w.unrest)
		for _, s := range w.servers {
			s.level = 0
		}
		require.Equal(t, "+OK", w.administer(w.servers[0], "ACL SETUSER viewer on >look +ping"))
		w.pass(time.Second)
		f(t, w)
	})
}

func withFile(users ...string) func(*server) { return func(s *server) { s.configure(users...) } }

// administer sends a command as the user admin, or as the default user if there is no such user.
func (w *World) administer(s *server, command string) string {
	c := w.talk(s)
	c.say("AUTH admin root")
	return c.say(command)
}

// reboot kills a server, starts it again, and returns at the moment when it is ready.
func (w *World) reboot(s *server) {
	s.crash(false)
	s.start()
	w.Await(s.name+" to be ready", healWithin, func() bool { return s.member.Obstacle() == "" })
}

// rebootAll restarts the servers one at a time with a new configuration.
func (w *World) rebootAll(configure func(*server)) {
	for _, s := range w.servers {
		configure(s)
		w.reboot(s)
		w.until(healWithin, w.unrest)
	}
}

// accepted returns those of the logins, such as "app secret", that a server accepts right now.
func (s *server) accepted(logins ...string) []string {
	return slices.DeleteFunc(slices.Clone(logins), func(login string) bool {
		name, password, _ := strings.Cut(login, " ")
		return s.member.Node.Users().Authenticate(name, []byte(password)) == nil
	})
}

// requireLogins checks that all servers accept the valid logins, and none of the invalid ones.
func (w *World) requireLogins(t *testing.T, valid []string, invalid ...string) {
	t.Helper()
	w.pass(500 * time.Millisecond)
	for _, s := range w.servers {
		require.Equal(t, valid, s.accepted(slices.Concat(valid, invalid)...), s.name)
	}
}

func TestScenarioEditedUsersTakeEffectBeforeTheNodeIsReady(t *testing.T) {
	simtest.Slow(t)
	for name, p := range editedClusters {
		t.Run(name, func(t *testing.T) {
			runConfigured(t, p, 1, withFile("app >leaked", "gone >old", "kept >first"), func(t *testing.T, w *World) {
				require.Equal(t, "+OK", w.administer(w.servers[1], "ACL SETUSER kept resetpass >second"))
				valid := []string{"app fresh", "added new", "kept second", "viewer look"}
				invalid := []string{"app leaked", "gone old", "kept first"}
				for _, s := range w.servers {
					s.configure("app >fresh", "added >new", "kept >first +get")
					w.reboot(s)
					require.Equal(t, valid, s.accepted(slices.Concat(valid, invalid)...))
					w.requireLogins(t, valid, invalid...)
					w.until(healWithin, w.unrest)
				}
				assert.Contains(t, w.servers[0].member.Node.Users().Get("kept").Rules(), "+get")
				assert.Equal(t, p.Upgrades, w.servers[0].member.Audit().Topology.Level < level.ConfiguredUsers)
			})
		})
	}
}

// A node with the only replica of a shard can serve it while the meta group has no quorum.
func TestScenarioANodeIsNotReadyUntilTheClusterHasItsEdits(t *testing.T) {
	simtest.Slow(t)
	runConfigured(t, Plan{Servers: 3, Shards: 1, Factor: 1}, 1, withFile("app >leaked"), func(t *testing.T, w *World) {
		s := w.leaderOf(0)
		s.configure("app >fresh")
		s.crash(false)
		w.isolate(s)
		s.start()
		waits := func() bool { return strings.Contains(s.member.Obstacle(), "configured users") }
		w.Await("the shard", healWithin, waits)
		w.pass(5 * time.Second)
		assert.True(t, waits())
		w.pass(6 * time.Second)
		assert.Empty(t, s.member.Obstacle(), "the node does not wait forever")
		assert.Equal(t, []string{"app fresh"}, s.accepted("app fresh", "app leaked"))
		w.net.heal()
		w.until(healWithin, w.unrest)
		w.pass(10 * time.Second)
		w.requireLogins(t, []string{"app fresh"}, "app leaked")
	})
}

func TestScenarioAnOldOrMissingACLFileChangesNoUser(t *testing.T) {
	simtest.Slow(t)
	for name, p := range editedClusters {
		t.Run(name, func(t *testing.T) {
			old, edited := withFile("app >leaked"), withFile("app >fresh", "added >new")
			runConfigured(t, p, 1, old, func(t *testing.T, w *World) {
				w.rebootAll(edited)
				s, missing := w.servers[1], func(s *server) { s.flags = nil }
				for _, accident := range []func(*server){old, withFile(), missing, withFile("app >leaked +get")} {
					for _, configure := range []func(*server){accident, edited} {
						configure(s)
						w.reboot(s)
						w.requireLogins(t, []string{"app fresh", "added new", "viewer look"}, "app leaked")
						w.until(healWithin, w.unrest)
					}
				}
				w.rebootAll(missing)
				w.requireLogins(t, []string{"app fresh", "added new", "viewer look"}, "app leaked")
			})
		})
	}
}

func TestScenarioARevertedACLFileTakesEffectWhenAllNodesHaveIt(t *testing.T) {
	simtest.Slow(t)
	for name, p := range editedClusters {
		t.Run(name, func(t *testing.T) {
			runConfigured(t, p, 1, withFile("app >first"), func(t *testing.T, w *World) {
				w.rebootAll(withFile("app >second", "guest >visit"))
				w.rebootAll(withFile("app >first"))
				if p.Upgrades { // the nodes cannot compare their configurations yet
					w.requireLogins(t, []string{"app second", "guest visit"}, "app first")
					raise := "CLUSTER LEVEL " + strconv.Itoa(level.ConfiguredUsers)
					require.Equal(t, "+OK", w.administer(w.servers[0], raise))
					w.pass(time.Second)
				}
				w.requireLogins(t, []string{"app first", "viewer look"}, "app second", "guest visit")
			})
		})
	}
}

func TestScenarioAnEditedRequirepassReplacesTheStoredPassword(t *testing.T) {
	simtest.Slow(t)
	password := func(flags ...string) func(*server) {
		return func(s *server) { s.flags = append(flags, "--user", "admin on >root +@all") }
	}
	for name, p := range editedClusters {
		t.Run(name, func(t *testing.T) {
			runConfigured(t, p, 1, password("--requirepass", "first"), func(t *testing.T, w *World) {
				w.rebootAll(password("--requirepass", "second"))
				w.requireLogins(t, []string{"default second"}, "default first")
				require.False(t, w.servers[0].member.OwnsDefault())

				require.Equal(t, "+OK", w.administer(w.servers[0], "ACL SETUSER default -flushall"))
				w.rebootAll(password("--requirepass", "third"))
				w.requireLogins(t, []string{"default third"}, "default second")
				assert.Contains(t, w.servers[0].member.Node.Users().Default().Rules(), "-flushall")

				if !p.Volatile { // an in-memory node needs a password to rejoin
					w.rebootAll(password())
					w.requireLogins(t, []string{"default third"}, "default anything")
				}
			})
		})
	}
}

func TestScenarioANodeWithoutItsPeersAppliesItsEditsAlone(t *testing.T) {
	simtest.Slow(t)
	for _, p := range []Plan{threeAsOne, beforeRecords} {
		runConfigured(t, p, 1, withFile("app >leaked", "gone >old"), func(t *testing.T, w *World) {
			for _, s := range w.servers {
				s.crash(true)
			}
			first := w.servers[1]
			first.configure("app >fresh")
			first.start()
			for range 2 {
				require.Equal(t, []string{"app fresh", "viewer look"},
					first.accepted("app fresh", "viewer look", "app leaked", "gone old"))
				w.pass(15 * time.Second)
			}
			client := w.talk(first)
			require.Equal(t, "+OK", client.say("AUTH app fresh"))
			for _, s := range w.servers {
				s.start()
			}
			w.until(healWithin, w.unrest)
			w.requireLogins(t, []string{"app fresh", "viewer look"}, "app leaked", "gone old")
			assert.False(t, client.line.Ended())
		})
	}
}

// An in-memory node has its cluster's users for a moment before it applies its edits.
func TestScenarioNoClientOutlastsARestartWithARevokedPassword(t *testing.T) {
	simtest.Slow(t)
	runConfigured(t, inMemory, 1, withFile("app >leaked"), func(t *testing.T, w *World) {
		s := w.servers[1]
		s.configure("app >fresh")
		s.crash(false)
		s.start()
		w.Await("the cluster's users", healWithin, func() bool { return len(s.accepted("app leaked")) > 0 })
		w.isolate(s)
		client := w.talk(s)
		require.Equal(t, "+OK", client.say("AUTH app leaked"))
		w.net.heal()
		w.until(healWithin, w.unrest)
		assert.True(t, client.line.Ended())
	})
}

func TestScenarioALoadedOrSavedACLFileIsNoEdit(t *testing.T) {
	simtest.Slow(t)
	for name, p := range editedClusters {
		t.Run(name, func(t *testing.T) {
			runConfigured(t, p, 1, withFile("app >first"), func(t *testing.T, w *World) {
				s := w.servers[1]
				s.configure("app >first", "loaded >secret")
				require.Equal(t, "+OK", w.administer(s, "ACL LOAD"))
				require.Equal(t, ":1", w.administer(s, "ACL DELUSER loaded"))
				w.reboot(s)
				w.requireLogins(t, []string{"app first"}, "loaded secret")

				require.Equal(t, "+OK", w.administer(s, "ACL SETUSER saved on >secret"))
				require.Equal(t, "+OK", w.administer(s, "ACL SAVE"))
				s.configure("app >second")
				w.reboot(s)
				w.requireLogins(t, []string{"app second"}, "saved secret")
			})
		})
	}
}

// An operator rotates a password and replaces a user again and again, while nodes crash, lose their connections, and
// start with earlier files. Once all running nodes have rejected a password, no ready node accepts it again.
func TestSimulatedEditsOfUsers(t *testing.T) {
	simtest.Slow(t)
	edition := func(n int) func(*server) {
		return withFile(fmt.Sprint("app >password", n), fmt.Sprintf("user%d >secret", n))
	}
	logins := func(n int) []string { return []string{fmt.Sprint("app password", n), fmt.Sprintf("user%d secret", n)} }
	for name, p := range editedClusters {
		t.Run(name, func(t *testing.T) {
			p.Snapshot = 8 << 10
			runConfigured(t, p, 10, edition(0), func(t *testing.T, w *World) {
				var revoked []string
				pass := func(d time.Duration) {
					checked := map[*acl.Users]bool{} // a value of this type never changes
					w.RunUntil(func() bool {
						for _, s := range w.servers {
							if s.up && !checked[s.member.Node.Users()] && s.member.Obstacle() == "" {
								checked[s.member.Node.Users()] = true
								require.Empty(t, s.accepted(revoked...), s.name)
								require.NotEmpty(t, s.accepted("viewer look"), s.name)
							}
						}
						return false
					}, d)
				}
				for n := 1; n <= 3; n++ {
					for _, i := range w.Rand.Perm(len(w.servers)) {
						s, victim := w.servers[i], w.servers[w.Rand.IntN(len(w.servers))]
						if p.Volatile { // a second failure would lose the cluster
							victim = s
						}
						edition(n)(s)
						s.crash(w.Rand.IntN(2) == 0)
						s.start()
						pass(w.upTo(2 * time.Second))
						if w.Rand.IntN(2) == 0 {
							w.isolate(victim)
						} else {
							victim.crash(w.Rand.IntN(2) == 0)
						}
						pass(w.upTo(2 * time.Second))
						w.net.heal()
						victim.start()
						pass(time.Second)
						w.until(healWithin, w.unrest)
						w.requireLogins(t, logins(n), logins(n - 1)[0]) // a stale node does not know the user to delete
					}
					revoked = append(revoked, logins(n-1)...)
					stale := w.servers[w.Rand.IntN(len(w.servers))]
					edition(w.Rand.IntN(n))(stale)
					stale.crash(true)
					stale.start()
					pass(2 * time.Second)
					w.until(healWithin, w.unrest)
					w.requireLogins(t, logins(n), revoked...)
				}
			})
		})
	}
}
