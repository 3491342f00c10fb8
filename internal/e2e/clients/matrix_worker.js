// An application of scripts/e2e client-matrix. cmd/availability/matrixworker.go describes its input and output.
'use strict'
const readline = require('node:readline')
const { setImmediate } = require('node:timers/promises')
const { Kafka, Partitioners } = require('kafkajs')

const [, , brokers, mode, metadataMs, groupId, ...topics] = process.argv
// The consumer retries a dead coordinator until it crashes and restarts. With the default jitter, that takes from 40 to
// 65 seconds with either broker, so the stalls could not be compared.
const kafka = new Kafka({ brokers: brokers.split(','), retry: { factor: 0 } })

async function consume() {
  const consumer = kafka.consumer({ groupId })
  // kafkajs restarts the consumer after a retriable error. After any other error, the application must do that.
  consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || restart(payload.error))
  await consumer.connect()
  await consumer.subscribe({ topic: topics[0], fromBeginning: true })
  await consumer.run({ eachMessage: async ({ topic, message }) => console.log(`@read ${topic} ${message.value}`) })
}

function restart(error) {
  console.log(`@error consumer: ${error}`)
  consume().catch(restart)
}

async function produce() {
  const producer = kafka.producer({
    createPartitioner: Partitioners.DefaultPartitioner,
    idempotent: mode === 'idempotent',
    metadataMaxAge: Number(metadataMs) || undefined,
  })
  await producer.connect()
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [value, key, count] = line.split(' ')
    const targets = topics.slice(0, Number(count))
    // The calls are concurrent, as in a server that sends for each request that it handles.
    producer.sendBatch({ topicMessages: targets.map(topic => ({ topic, messages: [{ key, value }] })) }).then(
      () => targets.forEach(topic => console.log(`@acknowledged ${topic} ${value}`)),
      error => targets.forEach(topic => console.log(`@failed ${topic} ${value} ${error}`)),
    )
    await setImmediate() // otherwise, a call with fewer topics overtakes this one inside kafkajs
  }
  process.exit()
}

consume().catch(restart)
produce()
