# Both channel layers of Django Channels carry the messages of a group between two nodes, in order.
#
#   python djangochannels.py address address
import asyncio
import sys

from channels_redis.core import RedisChannelLayer
from channels_redis.pubsub import RedisPubSubChannelLayer


async def chat(kind):
    layers = [kind(hosts=[f"redis://{address}"]) for address in sys.argv[1:]]
    members = [(layer, await layer.new_channel()) for layer in layers for _ in range(3)]
    for layer, channel in members:
        await layer.group_add("room", channel)

    # The layer for publish and subscribe does not wait until the server has confirmed a subscription.
    for layer, channel in members:
        heard = asyncio.create_task(layer.receive(channel))
        while not heard.done():
            await layers[0].group_send("room", {"type": "hello"})
            await asyncio.wait([heard], timeout=0.1)

    for number in range(20):
        await layers[0].group_send("room", {"type": "chat", "number": number})
    for layer, channel in members:
        numbers = []
        while len(numbers) < 20:
            message = await layer.receive(channel)
            if message["type"] == "chat":
                numbers.append(message["number"])
        assert numbers == list(range(20)), numbers
        await layer.group_discard("room", channel)
    for layer in layers:
        await layer.flush()


asyncio.run(chat(RedisChannelLayer))
asyncio.run(chat(RedisPubSubChannelLayer))
print("done")
