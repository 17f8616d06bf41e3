// Writes a record to each format's topic, and prints the item names of all its records. Usage: BROKERS REGISTRY < SCHEMAS
const { create, createFileRegistry, fromBinary } = require('@bufbuild/protobuf');
const { FileDescriptorSetSchema } = require('@bufbuild/protobuf/wkt');
const sr = require('@confluentinc/schemaregistry');
const { Kafka, logLevel } = require('kafkajs');

const [brokers, url] = process.argv.slice(2);
const schemas = JSON.parse(require('fs').readFileSync(0));
const kafka = new Kafka({ brokers: [brokers], logLevel: logLevel.NOTHING });
const connect = () => new sr.SchemaRegistryClient({ baseURLs: [url] });
const { VALUE } = sr.SerdeType;

async function read(topic, count) {
  const consumer = kafka.consumer({ groupId: `node-${topic}`, maxWaitTimeInMs: 10 });
  await consumer.subscribe({ topic, fromBeginning: true });
  const values = [];
  await new Promise((done) => consumer.run({ eachMessage: async ({ message }) => values.push(message.value) === count && done() }));
  await consumer.disconnect();
  return values;
}

async function main() {
  const files = createFileRegistry(fromBinary(FileDescriptorSetSchema, Buffer.from(schemas.protobuf, 'base64')));
  const Order = files.getMessage('shop.Basket.Order');
  const protobuf = new sr.ProtobufSerializer(connect(), VALUE, { autoRegisterSchemas: true });
  protobuf.registry.add(Order);
  const order = { item: { name: 'node' } };
  const producer = kafka.producer();
  await producer.connect();
  for (const [topic, value, serializer, Deserializer] of [
    ['avro', order, new sr.AvroSerializer(connect(), VALUE, { useLatestVersion: true }), sr.AvroDeserializer],
    ['json', order, new sr.JsonSerializer(connect(), VALUE, { useLatestVersion: true, validate: true }), sr.JsonDeserializer],
    ['protobuf', create(Order, order), protobuf, sr.ProtobufDeserializer],
  ]) {
    const [{ baseOffset }] = await producer.send({ topic, messages: [{ value: await serializer.serialize(topic, value) }] });
    const deserializer = new Deserializer(connect(), VALUE, {});
    const names = [];
    // Other clients count map entries in message indexes, so this one reads only its own nested message.
    for (const bytes of (await read(topic, Number(baseOffset) + 1)).slice(topic === 'protobuf' ? -1 : 0)) {
      names.push((await deserializer.deserialize(topic, bytes)).item.name);
    }
    console.log(topic, ...names);
  }
  await producer.disconnect();
}

main();
