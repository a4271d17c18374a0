"""A WebSocket server without pings. It greets with PEER, and then echoes, or at /listen repeats the greeting."""
import asyncio
import os
import signal

import websockets

PEER = os.environ['PEER']
PERIOD_SECONDS = float(os.environ['PERIOD_SECONDS'])


async def serve(socket):
    try:
        await socket.send(PEER)
        while socket.path == '/listen':
            await asyncio.sleep(PERIOD_SECONDS)
            await socket.send(PEER)
        async for message in socket:
            await socket.send(message)
    except websockets.ConnectionClosed:
        pass  # The client has left.


async def main():
    stop = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
    async with websockets.serve(serve, '0.0.0.0', 8080, ping_interval=None, compression=None, backlog=1024, close_timeout=1):
        await stop.wait()


asyncio.run(main())
