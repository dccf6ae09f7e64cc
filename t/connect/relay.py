"""relay.py FROM=TO...: passes connections on, but loses the answer to each commit that adds a row to the table "requests".

FROM and TO are host:port. TLS passes through, so the relay asks the database, at DDB_PG, before it passes on any answer.
It prints "ready" once it listens, and "lost" for each answer that it loses.
"""

import asyncio
import os
import subprocess
import sys

psql = subprocess.Popen(
    ["psql", "-XAtq", os.environ["DDB_PG"]], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1
)


def count_requests():
    print("SELECT count(*) FROM requests;", file=psql.stdin)
    return int(psql.stdout.readline())


known = count_requests()


def has_new_request():
    global known
    before, known = known, count_requests()
    return known > before


async def copy(reader, writer, is_lost):
    try:
        while data := await reader.read(65536):
            if is_lost():
                print("lost", flush=True)
                break
            writer.write(data)
    except ConnectionError:
        pass
    writer.close()


async def listen(source, target):
    async def serve(from_client, to_client):
        from_gateway, to_gateway = await asyncio.open_connection(*target.split(":"))
        await asyncio.gather(copy(from_client, to_gateway, lambda: False), copy(from_gateway, to_client, has_new_request))

    return await asyncio.start_server(serve, *source.split(":"))


async def main():
    servers = [await listen(*pair.split("=")) for pair in sys.argv[1:]]
    print("ready", flush=True)
    await asyncio.gather(*(server.serve_forever() for server in servers))


asyncio.run(main())
