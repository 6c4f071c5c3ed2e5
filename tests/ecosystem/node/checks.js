// kafkajs against $BOOTSTRAP: the checks that the command line names, or all (../README.md).
import { deepStrictEqual as same } from 'node:assert'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import * as zstd from '@bokuweb/zstd-wasm'
import kafkajs from 'kafkajs'
import snappy from 'kafkajs-snappy'
import lz4 from 'lz4-napi'

const { CompressionCodecs, CompressionTypes, Kafka, logLevel } = kafkajs
const PATIENCE_MS = 60000
const TOPIC = 2 // the type of resource in calls about configs

// kafkajs itself has gzip only.
await zstd.init()
CompressionCodecs[CompressionTypes.Snappy] = snappy
CompressionCodecs[CompressionTypes.LZ4] = () => ({
  compress: (encoder) => lz4.compressFrame(encoder.buffer),
  decompress: lz4.decompressFrame,
})
CompressionCodecs[CompressionTypes.ZSTD] = () => ({
  compress: async (encoder) => Buffer.from(zstd.compress(encoder.buffer)),
  decompress: async (buffer) => Buffer.from(zstd.decompress(buffer)),
})

const retry = { retries: 100, maxRetryTime: 1000 } // by default it gives up some ten seconds after a leader is lost
const { BOOTSTRAP, CA, LOGIN } = process.env
const login = LOGIN && {
  ssl: { ca: [readFileSync(CA, 'utf8')] },
  sasl: { mechanism: LOGIN.toLowerCase(), username: 'checks', password: 'secret' },
}
const kafka = new Kafka({ brokers: BOOTSTRAP.split(','), logLevel: logLevel.NOTHING, retry, ...login })
const admin = kafka.admin()

async function eventually(what, isTrue) {
  const deadline = Date.now() + PATIENCE_MS
  while (!(await isTrue())) {
    if (Date.now() > deadline) throw new Error(`waited a minute in vain: ${what}`)
    await sleep(50)
  }
}

async function create(topic, numPartitions, configs = {}) {
  const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value }))
  await admin.createTopics({ topics: [{ topic, numPartitions, configEntries }] })
}

async function withProducer(use) {
  const producer = kafka.producer({ idempotent: true })
  await producer.connect()
  await use(producer)
  await producer.disconnect()
}

// Partition 0 from its first record, or from a time, to its end.
async function readAll(topic, fromTime) {
  const [{ low, high }] = await admin.fetchTopicOffsets(topic)
  const [start] = fromTime ? await admin.fetchTopicOffsetsByTimestamp(topic, fromTime) : [{ offset: low }]
  const consumer = kafka.consumer({ groupId: `${topic}-${Date.now()}`, maxWaitTimeInMs: 100 })
  const joined = new Promise((resolve) => consumer.on(consumer.events.GROUP_JOIN, resolve))
  const found = []
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => found.push(message) })
  await joined // run() also returns when it has to try again
  consumer.seek({ topic, partition: 0, offset: start.offset })
  await eventually(`${topic} is read`, () => found.length && Number(found.at(-1).offset) === Number(high) - 1)
  await consumer.disconnect()
  return found.filter((message) => Number(message.offset) >= Number(start.offset))
}

async function codecs() {
  await create('kafkajs-codecs', 1)
  const wanted = []
  for (const codec of ['None', 'GZIP', 'Snappy', 'LZ4', 'ZSTD']) {
    const messages = Array.from({ length: 100 }, (_, number) => ({
      key: codec, value: number ? `${codec} ${number} ${'x'.repeat(100)}` : null, headers: { number: String(number) },
    }))
    await withProducer((producer) =>
      producer.send({ topic: 'kafkajs-codecs', messages, acks: -1, compression: CompressionTypes[codec] }))
    wanted.push(...messages)
  }
  const found = (await readAll('kafkajs-codecs')).map(({ key, value, headers }) => ({
    key: key.toString(), value: value && value.toString(), headers: { number: headers.number.toString() },
  }))
  same(found, wanted)
}

async function readByTime() {
  await create('kafkajs-time', 1)
  const start = Date.now() - 10000
  const messages = Array.from({ length: 10 }, (_, number) => ({
    value: String(number), timestamp: String(start + number * 1000),
  }))
  await withProducer((producer) => producer.send({ topic: 'kafkajs-time', messages }))
  same((await readAll('kafkajs-time', start + 6500)).map(({ value }) => value.toString()), ['7', '8', '9'])
}

async function join(found) {
  const member = { consumer: kafka.consumer({ groupId: 'kafkajs', maxWaitTimeInMs: 100 }), partitions: 0 }
  member.consumer.on(member.consumer.events.GROUP_JOIN, ({ payload }) => {
    member.partitions = (payload.memberAssignment['kafkajs-group'] ?? []).length
  })
  await member.consumer.connect()
  await member.consumer.subscribe({ topic: 'kafkajs-group', fromBeginning: true })
  await member.consumer.run({ eachMessage: async ({ message }) => found.push(message.value.toString()) })
  return member
}

async function group() {
  await create('kafkajs-group', 4)
  const found = []
  const wanted = []
  async function produceAndRead(prefix) {
    const messages = Array.from({ length: 100 }, (_, number) => ({ value: `${prefix} ${number}`, partition: number % 4 }))
    await withProducer((producer) => producer.send({ topic: 'kafkajs-group', messages }))
    wanted.push(...messages.map(({ value }) => value))
    await eventually(`records are read ${prefix}`, () => found.length >= wanted.length)
    same([...found].sort(), [...wanted].sort())
  }
  const first = await join(found)
  await eventually('the only member has all partitions', () => first.partitions === 4)
  await produceAndRead('alone')
  const second = await join(found)
  await eventually('two members share the partitions', () => first.partitions === 2 && second.partitions === 2)
  await produceAndRead('together')
  await second.consumer.disconnect()
  await eventually('the member that stays has all partitions', () => first.partitions === 4)
  await produceAndRead('alone again')
  await first.consumer.disconnect()
  const [{ partitions }] = await admin.fetchOffsets({ groupId: 'kafkajs', topics: ['kafkajs-group'] })
  same(partitions.map(({ offset }) => offset), ['75', '75', '75', '75'])
}

async function retention(topic) {
  const resources = [{ type: TOPIC, name: topic, configNames: ['retention.ms'] }]
  return (await admin.describeConfigs({ resources })).resources[0].configEntries[0].configValue
}

async function administer() {
  const topic = 'kafkajs-admin'
  await create(topic, 1, { 'retention.ms': '3600000' })
  await admin.createPartitions({ topicPartitions: [{ topic, count: 3 }] })
  await eventually('the topic has three partitions', async () =>
    (await admin.fetchTopicMetadata({ topics: [topic] })).topics[0].partitions.length === 3)
  same((await admin.describeCluster()).brokers.length > 0, true)
  await eventually('retention.ms is set', async () => (await retention(topic)) === '3600000')
  const configEntries = [{ name: 'retention.ms', value: '7200000' }]
  await admin.alterConfigs({ resources: [{ type: TOPIC, name: topic, configEntries }] })
  await eventually('retention.ms is changed', async () => (await retention(topic)) === '7200000')

  const messages = Array.from({ length: 10 }, (_, number) => ({ value: String(number), partition: 0 }))
  await withProducer((producer) => producer.send({ topic, messages }))
  await admin.fetchTopicOffsets(topic) // deleteTopicRecords() finds the leader only of topics that were asked for before
  await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '4' }] })
  same((await admin.fetchTopicOffsets(topic)).find(({ partition }) => partition === 0).low, '4')

  const isListed = async () => (await admin.listGroups()).groups.some(({ groupId }) => groupId === topic)
  await admin.setOffsets({ groupId: topic, topic, partitions: [{ partition: 0, offset: '5' }] })
  same(await isListed(), true)
  same((await admin.describeGroups([topic])).groups[0].members, [])
  await admin.deleteGroups([topic])
  same(await isListed(), false)
  await admin.deleteTopics({ topics: [topic] })
}

// The committed values of partition 0 from an offset on, up to the value `last`.
async function readUntil(topic, offset, last) {
  const groupId = `kafkajs-${topic}-from-${offset}`
  const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 100 })
  const found = []
  await consumer.connect()
  await consumer.subscribe({ topic })
  const running = consumer.run({ eachMessage: async ({ message }) => found.push(message.value.toString()) })
  consumer.seek({ topic, partition: 0, offset: String(offset) })
  await running
  await eventually(`${topic} is read from ${offset}`, () => found.includes(last))
  await consumer.disconnect()
  return found
}

async function transactions() {
  const topic = 'kafkajs-transactions'
  await create(topic, 1)
  const producer = kafka.producer({ transactionalId: topic, idempotent: true, maxInFlightRequests: 1 })
  await producer.connect()
  for (const [number, value] of ['first', 'aborted', 'second', 'aborted'].entries()) {
    const transaction = await producer.transaction()
    await transaction.send({ topic, messages: [{ value }] })
    await transaction.sendOffsets({ consumerGroupId: topic, topics: [{ topic, partitions: [{ partition: 0, offset: String(number) }] }] })
    await (value === 'aborted' ? transaction.abort() : transaction.commit())
  }
  await producer.disconnect()
  await withProducer((plain) => plain.send({ topic, messages: [{ value: 'plain' }] }))
  same(await readUntil(topic, 0, 'plain'), ['first', 'second', 'plain'])
  same((await admin.fetchOffsets({ groupId: topic, topics: [topic] }))[0].partitions[0].offset, '2')
}

async function compacted() {
  const kept = process.env.COMPACTED.split(' ')
  await Promise.all(Array.from({ length: Number(kept.at(-1)) + 1 }, async (_, start) =>
    same(await readUntil('compacted', start, kept.at(-1)), kept.filter((offset) => Number(offset) >= start))))
}

async function outage() {
  await create('kafkajs-outage', 1)
  const answer = once(createInterface({ input: process.stdin }), 'line')
  const acknowledged = []
  await withProducer(async (producer) => {
    async function produce(first, end) {
      for (let number = first; number < end; ++number) {
        await producer.send({ topic: 'kafkajs-outage', messages: [{ value: String(number) }] })
        acknowledged.push(String(number))
        await sleep(10)
      }
    }
    await produce(0, 100)
    console.log('kill-leader kafkajs-outage')
    await produce(100, 400)
    same(await answer, ['killed'])
    await produce(400, 500)
  })
  same((await readAll('kafkajs-outage')).map(({ value }) => value.toString()), acknowledged)
}

const checks = { codecs, time: readByTime, group, admin: administer, transactions, compacted, outage }
await admin.connect()
for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(checks)) {
  await checks[name]()
  console.log(`ok ${name}`)
}
await admin.disconnect()
process.stdin.destroy()
