apiVersion: v2
name: walrus
description: A durable, replicated message log that speaks Kafka's protocol
type: application
version: 0.5.0-dev
appVersion: 0.5.0-dev
kubeVersion: ">=1.25.0-0"
