// The application of ../../applications.py with KafkaJS.
const fs = require('fs')
const { Kafka } = require('kafkajs')

const [action, bootstrap, topic, groupId] = process.argv.slice(2)
const kafka = new Kafka({ brokers: [bootstrap] })

async function produce() {
  const lines = fs.readFileSync(0, 'utf8').trim().split('\n')
  const messages = lines.map(line => line.split('\t')).map(([key, value]) => ({ key, value }))
  const producer = kafka.producer()
  await producer.connect()
  await producer.send({ topic, messages })
  await producer.disconnect()
}

async function consume() {
  const consumer = kafka.consumer({ groupId })
  process.on('SIGTERM', () => consumer.disconnect().then(() => process.exit(0)))
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => console.log(message.value.toString()) })
}

const actions = { produce, consume }
actions[action]()
