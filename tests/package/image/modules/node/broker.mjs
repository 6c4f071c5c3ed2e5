// Starts the image as an application's test would, and prints the record that it has written and read.
import { KafkaContainer } from "@testcontainers/kafka";
import kafkajs from "kafkajs";

const broker = await new KafkaContainer("walrus:0.5.0-dev").start();
const brokers = [`${broker.getHost()}:${broker.getMappedPort(9093)}`];
const kafka = new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING });
const producer = kafka.producer();
await producer.connect();
await producer.send({ topic: "greetings", messages: [{ value: "hello" }] });
const consumer = kafka.consumer({ groupId: "test", maxWaitTimeInMs: 100 });
await consumer.subscribe({ topic: "greetings", fromBeginning: true });
const { message } = await new Promise((resolve) => consumer.run({ eachMessage: async (read) => resolve(read) }));
console.log(String(message.value));
await Promise.all([producer.disconnect(), consumer.disconnect()]);
await broker.stop();
