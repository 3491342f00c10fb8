// Round-trips records through @confluentinc/schemaregistry. Usage: registry.js BOOTSTRAP REGISTRY_URL
const sr = require('@confluentinc/schemaregistry')
const { create, createFileRegistry, fromJson } = require('@bufbuild/protobuf')
const { FileDescriptorSetSchema } = require('@bufbuild/protobuf/wkt')
const { Kafka, logLevel } = require('kafkajs')
const schemas = require('./registry.json')

const [bootstrap, url] = process.argv.slice(2)
const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING })
const registry = () => new sr.SchemaRegistryClient({ baseURLs: [url] }) // with an empty cache
const order = { item: { name: 'book' } }
const VALUE = sr.SerdeType.VALUE

async function register(topic, schemaType) {
  const { item, order, reference } = schemas[schemaType]
  await registry().register(schemaType, { schemaType, schema: JSON.stringify(item) })
  await registry().register(`${topic}-value`, {
    schemaType, schema: JSON.stringify(order), references: [{ name: reference, subject: schemaType, version: 1 }],
  })
}

async function roundTrip(topic, serializer, Deserializer, value) {
  const producer = kafka.producer()
  await producer.connect()
  await producer.send({ topic, messages: [{ value: await serializer.serialize(topic, value) }] })
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 100 })
  await consumer.subscribe({ topic, fromBeginning: true })
  const { message } = await new Promise((resolve) => consumer.run({ eachMessage: async (m) => resolve(m) }))
  const result = await new Deserializer(registry(), VALUE, {}).deserialize(topic, message.value)
  const { references } = await registry().getLatestSchemaMetadata(`${topic}-value`)
  console.log(`${topic}\t${result.item.name} references=${references.length}`)
  await Promise.all([producer.disconnect(), consumer.disconnect()])
}

// Prints the message that Java's deserializer would find at the index which this library writes.
async function nestedAfterMap() {
  const Event = createFileRegistry(fromJson(FileDescriptorSetSchema, schemas.NESTED)).getMessage('Order.Placed')
  const serializer = new sr.ProtobufSerializer(registry(), VALUE, { autoRegisterSchemas: true })
  serializer.registry.add(Event)
  const value = await serializer.serialize('nested', create(Event))
  const { schema } = await registry().getLatestSchemaMetadata('nested-value')
  const declared = [...schema.matchAll(/message (\w+)/g)].slice(1)
  console.log(`nested\t${declared[value[7] / 2][1]}`)
}

async function main() {
  const latest = { useLatestVersion: true, validate: true }
  await register('avro', 'AVRO')
  await roundTrip('avro', new sr.AvroSerializer(registry(), VALUE, latest), sr.AvroDeserializer, order)
  await register('json', 'JSON')
  await roundTrip('json', new sr.JsonSerializer(registry(), VALUE, latest), sr.JsonDeserializer, order)
  const Order = createFileRegistry(fromJson(FileDescriptorSetSchema, schemas.PROTOBUF)).getMessage('shop.Order')
  const serializer = new sr.ProtobufSerializer(registry(), VALUE, { autoRegisterSchemas: true })
  serializer.registry.add(Order)
  await roundTrip('protobuf', serializer, sr.ProtobufDeserializer, create(Order, order))
  await nestedAfterMap()
}

main().catch((error) => {
  console.error(error)
  process.exit(1)
})
