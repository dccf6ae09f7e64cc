"""Checks that transactions through SQL are strictly serializable.

Clients run random transactions (script.py), and record every reply (recording.py). The feed tells which have committed, and in
which order. One session of another database then runs them in that order, and must give the same replies (replay.py):

    7: SELECT id FROM stay WHERE room = 2 FOR UPDATE -> []    8: the same query -> []
    7: INSERT INTO stay ...; INSERT INTO mark VALUES (7)      8: INSERT INTO stay ...; INSERT INTO mark VALUES (8)

If the feed has the marks 7 and 8, the replay of 8 finds the row of 7, and that is an anomaly. Each mark has a key of its own, and
no client reads them, so they put no order on the transactions.
"""
