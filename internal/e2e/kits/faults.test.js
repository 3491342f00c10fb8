// Tests each fault of the test broker with kafkajs. scripts/testkits-check runs this.
const { test } = require('node:test')
const assert = require('node:assert')
const { EventEmitter, once } = require('node:events')
const { Kafka, logLevel, Partitioners } = require('kafkajs')
const odradek = require('odradek-test')

// scene runs a test with a broker, and a non-idempotent producer that has produced the record "a".
function scene(name, nodes, run) {
  test(name, { timeout: 60_000 }, async (t) => {
    const kafka = await odradek.start({ nodes, topics: { orders: 1 } })
    const client = new Kafka({ brokers: kafka.brokers, clientId: 'till', logLevel: logLevel.NOTHING,
      requestTimeout: 1500, enforceRequestTimeout: true, retry: { initialRetryTime: 50, maxRetryTime: 500,
      retries: 50 } })
    const producer = client.producer({ createPartitioner: Partitioners.DefaultPartitioner })
    const consumer = client.consumer({ groupId: 'billing', heartbeatInterval: 100, maxWaitTimeInMs: 100,
    sessionTimeout: 30_000 })
    t.after(async () => { await producer.disconnect(); await consumer.disconnect(); await kafka.close() })
    const sell = (value) => producer.send({ topic: 'orders', timeout: 1000, messages: [{ value }] })
    const held = async () => (await kafka.records('orders')).map((r) => r.value).join('')
    const read = new EventEmitter()
    const join = async () => {
      const first = once(read, 'a')
      await consumer.subscribe({ topic: 'orders', fromBeginning: true })
      await consumer.run({ autoCommit: false, eachMessage: async ({ message }) => read.emit(`${message.value}`) })
      await first
    }
    const commit = () => consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: '1' }])
    await producer.connect()
    await sell('a')
    await run({ kafka, sell, held, join, commit })
  })
}

for (const [action, arg, want] of [['error', 'NOT_LEADER_OR_FOLLOWER', 'ab'], ['close', null, 'ab'],
  ['loseRequest', null, 'ab'], ['loseAnswer', null, 'abb'], ['delay', 2000, 'abb']]) {
  scene(`${action} is tried again`, 1, async ({ kafka, sell, held }) => {
    await kafka.on('Produce', { topic: 'orders', times: 1 })[action](arg)
    await sell('b')
    assert.match(await held(), new RegExp(`^${want}${action === 'delay' ? '+' : ''}$`))
  })
}

scene('an error is told', 1, async ({ kafka, sell, held }) => {
  await kafka.on('Produce', { topic: 'orders', partition: 0 }).error('INVALID_RECORD')
  await assert.rejects(sell('b'), (e) => (e.cause ?? e).type === 'INVALID_RECORD')
  assert.equal(await held(), 'a')
})

scene('throttle', 1, async ({ kafka, sell }) => {
  await kafka.on('Produce', { times: 1 }).throttle(300)
  const began = Date.now()
  await sell('b')
  await sell('c')
  assert.ok(Date.now() - began >= 300)
})

for (const [end, want] of [['kill', 'ab'], ['stop', 'ab'], ['powerOff', 'b']]) {
  scene(`${end} and start`, 1, async ({ kafka, sell, held }) => {
    await kafka[end](1)
    await kafka.start(1)
    await sell('b')
    assert.equal(await held(), want)
  })
}

scene('full disk', 1, async ({ kafka, sell, held }) => {
  const tries = await kafka.on('Produce').count()
  await kafka.fillDisk(1)
  const sold = sell('b')
  await tries.wait(2)
  assert.equal(await held(), 'a')
  await kafka.freeDisk(1)
  await sold
  assert.equal(await held(), 'ab')
})

for (const [how, befall] of Object.entries({
  kill: (kafka, old) => kafka.kill(old),
  move: (kafka) => kafka.moveLeader('orders'),
  cut: async (kafka, old) => { await kafka.cut(old, odradek.CONTROLLER); await kafka.heal() },
  pause: (kafka, old) => kafka.pause(old, 4000),
})) {
  scene(`another leader: ${how}`, 3, async ({ kafka, sell, held }) => {
    const old = await kafka.leader('orders')
    await befall(kafka, old)
    await sell('b')
    assert.equal(await held(), 'ab')
    assert.notEqual(await kafka.leader('orders'), old)
  })
}

for (const how of ['expire', 'advance']) {
  scene(`a session ends: ${how}`, 1, async ({ kafka, join }) => {
    await join()
    const joins = await kafka.on('SyncGroup', { group: 'billing' }).count()
    await (how === 'expire' ? kafka.expire('billing', 'till') : kafka.advance(60_000))
    await joins.wait()
  })
}

scene('a commit fails', 1, async ({ kafka, join, commit }) => {
  await join()
  await kafka.on('OffsetCommit', { group: 'billing', times: 1 }).error('OFFSET_METADATA_TOO_LARGE')
  await assert.rejects(commit(), (e) => (e.cause ?? e).type === 'OFFSET_METADATA_TOO_LARGE')
  assert.equal(await kafka.committed('billing', 'orders'), -1)
})

scene('another coordinator', 3, async ({ kafka, join, commit }) => {
  await join()
  await (await kafka.on('Heartbeat', { node: await kafka.moveCoordinator('billing') }).count()).wait()
  await commit()
  assert.equal(await kafka.committed('billing', 'orders'), 1)
})

test('the kit itself', async () => {
  await assert.rejects(odradek.start({ settings: { 'num.partition': 2 } }), /did you mean/)
  const kafka = await odradek.start()
  await kafka.topic('Paid', 2, { 'cleanup.policy': 'compact' })
  await kafka.send('Paid', { key: 'ü"', value: null, partition: 1, headers: { h: 'v' } })
  const [r] = await kafka.records('Paid', 1)
  assert.deepEqual([r.partition, r.offset, `${r.key}`, r.value, `${r.headers}`], [1, 0, 'ü"', null, 'h,v'])
  await assert.rejects(kafka.on('Produce', { topik: 'Paid' }).close(), /topik/)
  await kafka.on('Fetch').close()
  await assert.rejects(kafka.close(), /never matched/)
})
