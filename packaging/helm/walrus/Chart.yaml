apiVersion: v2
name: walrus
description: A durable, replicated message log that speaks Kafka's protocol
type: application
version: 0.4.0
appVersion: 0.4.0
kubeVersion: ">=1.25.0-0"
