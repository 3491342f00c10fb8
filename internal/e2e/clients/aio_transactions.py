"""Runs transactions with aiokafka and aborts every second one. Arguments: BROKER TRANSACTIONS RECORDS_EACH."""

import asyncio
import sys

from aiokafka import AIOKafkaProducer, TopicPartition


async def main(broker, rounds, count):
    p = AIOKafkaProducer(bootstrap_servers=broker, transactional_id="aiokafka")
    await p.start()
    for i in range(rounds):
        await p.begin_transaction()
        for k in range(count):
            await p.send_and_wait("aiokafka", f"{i}.{k}".encode(), partition=0)
        await p.send_offsets_to_transaction({TopicPartition("numbers", 0): i + 1}, "aiokafka")
        await (p.abort_transaction() if i % 2 else p.commit_transaction())
    await p.stop()


asyncio.run(main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3])))
