// A group member for members_test.go, which describes its output. Arguments: BROKERS TOPIC GROUP.
'use strict'
const { Kafka, logLevel } = require('kafkajs')

const [, , brokers, topic, groupId] = process.argv
const say = (...words) => console.log(...words)

async function main() {
  const kafka = new Kafka({ brokers: brokers.split(','), logLevel: logLevel.ERROR })
  const consumer = kafka.consumer({ groupId, sessionTimeout: 3000, rebalanceTimeout: 3000, heartbeatInterval: 300, maxWaitTimeInMs: 100 })
  // kafkajs stops a consumer whose commit is rejected, so an application must start a new one.
  consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || main().catch(fail))
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({
    autoCommit: false,
    eachBatch: async ({ batch, resolveOffset, heartbeat, isRunning, isStale }) => {
      if (!isRunning() || isStale()) return
      for (const m of batch.messages) {
        say('read', batch.partition, m.offset)
        resolveOffset(m.offset)
      }
      const offset = String(BigInt(batch.lastOffset()) + 1n)
      say('try', batch.partition, offset)
      try {
        await consumer.commitOffsets([{ topic, partition: batch.partition, offset }])
      } catch (e) {
        say('refused', batch.partition, offset)
        throw e
      }
      say('committed', batch.partition, offset)
      await heartbeat()
    },
  })
}

function fail(e) {
  console.error(e)
  process.exit(1)
}

main().catch(fail)
