"""Stores an invoice for each order in SQLite. A repeated order changes nothing, because its ID is the primary key.

The argument commit-first selects the usual mistake, and verify checks the table.
See docs/develop/check-delivery.md.
"""

import json
import os
import sqlite3
import sys

from confluent_kafka import Consumer

database = sqlite3.connect("invoices.db")
database.execute("CREATE TABLE IF NOT EXISTS invoices (id TEXT PRIMARY KEY, total INTEGER)")
if "verify" in sys.argv:
    with open("orders.jsonl") as orders:
        missing = {json.loads(line)["id"] for line in orders}
    missing -= {row[0] for row in database.execute("SELECT id FROM invoices")}
    sys.exit(f"no invoice for {sorted(missing)}" if missing else 0)

consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "billing",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
        "heartbeat.interval.ms": 100,
    }
)
consumer.subscribe(["orders"])
while True:  # an error ends the program, and its successor continues from the committed offsets
    message = consumer.poll(1)
    if message is None or message.error():
        continue
    if "commit-first" in sys.argv:
        consumer.commit(message=message, asynchronous=False)
    order = json.loads(message.value() or "")
    with database:
        database.execute("INSERT OR IGNORE INTO invoices VALUES (?, ?)", (order["id"], order["price"] * order["count"]))
    consumer.commit(message=message, asynchronous=False)
