// The program of ../../secured/matrix.py with KafkaJS.
const fs = require('fs')
const { Kafka, logLevel } = require('kafkajs')

const [bootstrap, authority] = process.argv.slice(2)
const VALUES = Array.from({ length: 100 }, (_, number) => String(number))

function client(mechanism, secret) {
  const login = mechanism === 'OAUTHBEARER'
    ? { oauthBearerProvider: async () => ({ value: secret }) }
    : { username: 'alice', password: secret }
  return new Kafka({
    brokers: [bootstrap],
    ssl: { ca: fs.readFileSync(authority) },
    sasl: { mechanism, ...login },
    connectionTimeout: 60000,
    authenticationTimeout: 60000,
    retry: { maxRetryTime: 100 },
    logLevel: logLevel.NOTHING,
  })
}

async function produce(kafka, topic) {
  const producer = kafka.producer()
  await producer.connect()
  await producer.send({ topic, messages: VALUES.map(value => ({ value })) })
  await producer.disconnect()
  return VALUES
}

async function consume(kafka, topic) {
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 100 })
  const values = []
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await new Promise((resolve, reject) => {
    consumer.on(consumer.events.CRASH, event => reject(event.payload.error))
    consumer.on(consumer.events.COMMIT_OFFSETS, () => values.length >= VALUES.length && resolve())
    consumer.run({ eachMessage: async ({ message }) => values.push(message.value.toString()) })
  })
  await consumer.disconnect()
  return values
}

function outcome(line) {
  const [action, mechanism, secretPath, topic] = line.split(' ')
  return { produce, consume }[action](client(mechanism, fs.readFileSync(secretPath, 'utf8')), topic)
    .then(values => `ok ${values.join(' ')}`, error => `failed ${error}`)
}

// The connections of refused clients would keep the process alive.
Promise.all(fs.readFileSync(0, 'utf8').trim().split('\n').map(outcome))
  .then(outcomes => process.stdout.write(outcomes.join('\n') + '\n', () => process.exit(0)))
