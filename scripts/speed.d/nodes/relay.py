"""relay.py MICROSECONDS FROM TO: forwards connections from one local port to another, and adds so much to each round trip."""

import asyncio
import contextlib
import selectors
import sys
from collections import deque


async def forward(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, seconds: float) -> None:
    waiting: deque[bytes] = deque()  # timers of the same instant fire in any order
    with contextlib.suppress(OSError):
        while data := await reader.read(1 << 20):
            waiting.append(data)
            asyncio.get_running_loop().call_later(seconds, lambda: writer.write(waiting.popleft()))
            await writer.drain()
    await asyncio.sleep(2 * seconds)
    writer.close()


async def serve(microseconds: int, listen: int, target: int) -> None:
    async def connected(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError), contextlib.closing(writer):
            answers, requests = await asyncio.open_connection("127.0.0.1", target)
            await asyncio.gather(forward(reader, requests, microseconds / 2e6), forward(answers, writer, microseconds / 2e6))

    await (await asyncio.start_server(connected, "127.0.0.1", listen)).serve_forever()


if __name__ == "__main__":
    # epoll would round each wait up to a millisecond.
    asyncio.SelectorEventLoop(selectors.SelectSelector()).run_until_complete(serve(*map(int, sys.argv[1:])))
