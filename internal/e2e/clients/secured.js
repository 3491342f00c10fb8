// Writes a record with kafkajs over TLS and reads it back, for the tests of internal/e2e.
//
// node secured.js BROKER CA MECHANISM USER PASSWORD TOPIC     authenticates with SASL
// node secured.js BROKER CA CERTIFICATE KEY TOPIC             authenticates with a certificate
const fs = require('fs')
const { Kafka, logLevel } = require('kafkajs')

const [broker, ca, ...rest] = process.argv.slice(2)
const topic = rest.pop()
const ssl = { ca: [fs.readFileSync(ca)] }
const settings = { clientId: 'secured', brokers: [broker], ssl, logLevel: logLevel.ERROR }
if (rest.length === 3) {
  settings.sasl = { mechanism: rest[0].toLowerCase(), username: rest[1], password: rest[2] }
} else {
  ssl.cert = fs.readFileSync(rest[0])
  ssl.key = fs.readFileSync(rest[1])
}

async function run() {
  const kafka = new Kafka(settings)
  const producer = kafka.producer()
  await producer.connect()
  const [sent] = await producer.send({ topic, acks: -1, messages: [{ value: 'kafkajs', partition: 0 }] })
  await producer.disconnect()
  const consumer = kafka.consumer({ groupId: 'js-' + rest.join('-').replace(/\W/g, '') })
  await consumer.connect()
  await consumer.subscribe({ topics: [topic], fromBeginning: true })
  await new Promise((resolve, reject) => {
    consumer.run({
      eachMessage: async ({ message }) => {
        if (message.offset === sent.baseOffset) {
          console.log(message.value.toString())
          resolve()
        }
      },
    }).catch(reject)
  })
  await consumer.disconnect()
}

run().then(() => process.exit(0), (err) => { console.error(err); process.exit(1) })
