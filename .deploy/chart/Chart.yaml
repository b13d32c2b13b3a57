apiVersion: v2
name: duva
description: A cache for Redis clients, with one address that survives a dead machine
type: application
version: 2.0.0
appVersion: 2.0.0
kubeVersion: ">=1.27.0-0"
keywords: [cache, redis, valkey]
