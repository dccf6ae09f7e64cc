"""clients.py COUNT PORT,PORT: clients that write until the file "stop" exists, while servers are restarted.

A client whose connection ends at the beginning of a transaction reconnects to any gateway and repeats the statement. Any other
error fails the run; a statement that ran twice shows as a duplicate key. Each client creates the file "rounds/N" at its first
commit after that file was removed. At the end this prints the numbers of acknowledged rows and of reconnections.
"""

import os
import sys
import threading
import time

import psycopg2

count, ports = int(sys.argv[1]), sys.argv[2].split(",")
rows, reconnects, failures = [0] * count, [0] * count, []


def connect(client):
    order = ports[client % 2 :] + ports[: client % 2]
    connection = psycopg2.connect(host=",".join("127.0.0.1" for _ in order), port=",".join(order), connect_timeout=60)
    connection.autocommit = True
    return connection.cursor()


def run(client):
    cursor = connect(client)
    while not os.path.exists("stop"):
        insert = f"INSERT INTO written VALUES ({client}, {rows[client]})"
        update = f"UPDATE counter SET n = {rows[client]} WHERE client = {client}"
        first, *rest = ["BEGIN", insert, update, "COMMIT"] if (client + rows[client]) % 2 else [insert]
        try:
            cursor.execute(first)
        except psycopg2.Error as error:
            if not cursor.connection.closed or error.pgcode not in (None, "57P01"):
                raise
            cursor = connect(client)
            reconnects[client] += 1
            continue
        for statement in rest:
            time.sleep(0.05)
            cursor.execute(statement)
        rows[client] += 1
        open(f"rounds/{client}", "a").close()
        time.sleep(0.4 + client / count / 2)  # out of step, so that some transaction is always open


threading.excepthook = lambda caught: failures.append(f"{getattr(caught.exc_value, 'pgcode', '')} {caught.exc_value}")
threads = [threading.Thread(target=run, args=(client,)) for client in range(count)]
for thread in threads:
    thread.start()
while not failures and any(thread.is_alive() for thread in threads):
    time.sleep(0.1)
print(sum(rows), sum(reconnects), flush=True)
print(*failures, sep="\n", end="", file=sys.stderr, flush=True)
os._exit(1 if failures else 0)
