"""Uses Valkey GLIDE. The arguments are primary, replicas or cluster, and then addresses."""
import sys

import glide_sync as glide

mode = sys.argv[1]
addresses = [glide.NodeAddress(host, int(port)) for host, port in (a.split(":") for a in sys.argv[2:])]
PATIENCE = 60000  # milliseconds
if mode == "cluster":
    advanced = glide.AdvancedGlideClusterClientConfiguration(connection_timeout=PATIENCE)
    client = glide.GlideClusterClient.create(
        glide.GlideClusterClientConfiguration(addresses, request_timeout=PATIENCE, advanced_config=advanced))
    batch = glide.ClusterBatch(is_atomic=True)
else:
    advanced = glide.AdvancedGlideClientConfiguration(connection_timeout=PATIENCE)
    source = glide.ReadFrom.PREFER_REPLICA if mode == "replicas" else glide.ReadFrom.PRIMARY
    client = glide.GlideClient.create(glide.GlideClientConfiguration(
        addresses, read_from=source, request_timeout=PATIENCE, advanced_config=advanced))
    batch = glide.Batch(is_atomic=True)

values = {f"glide:{mode}:{i}": str(i).encode() for i in range(50)}
assert client.mset(values) == "OK"
assert client.mget(list(values)) == list(values.values())
counter = f"glide:{mode}:0"
assert client.exec(batch.incr(counter).get(counter), raise_on_error=True) == [1, b"1"]
assert client.invoke_script(glide.Script("return redis.call('INCR', KEYS[1])"), keys=[counter]) == 2
assert client.delete(list(values)) == len(values)
client.close()
print("done")
