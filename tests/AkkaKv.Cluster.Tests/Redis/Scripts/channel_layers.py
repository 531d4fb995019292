"""Sends messages of 500 kB through Django Channels, from one node to another. The arguments are the ports of the nodes."""

import asyncio
import os
import sys

from channels_redis.core import RedisChannelLayer


async def exchange(ports: list[str]) -> None:
    sender, receiver = (RedisChannelLayer(hosts=[f"redis://127.0.0.1:{port}"]) for port in ports[:2])
    channel = await receiver.new_channel()
    await receiver.group_add("room", channel)
    for send, name in 3 * [(sender.send, channel), (sender.group_send, "room")]:
        message = {"type": "file", "body": os.urandom(500_000)}
        await send(name, message)
        assert await asyncio.wait_for(receiver.receive(channel), 30) == message
    await receiver.flush()
    print("all messages have arrived")


asyncio.run(exchange(sys.argv[1:]))
