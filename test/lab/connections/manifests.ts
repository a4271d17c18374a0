/** The WebSocket server that the clients of clients.ts use. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Container, PodSpec } from '../../../api/schema/generated/types/core-v1.ts'

/** How often the server sends to a listener. */
export const pushPeriodMs = 2000
export const webSocketPort = 8080

/** A pod that runs a Python program of this machine, with the variables NODE, and PEER for its greeting. */
export function pythonPod(program: string, container: Partial<Container>): PodSpec {
  const env = [
    { name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
    { name: 'POD', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
    { name: 'PEER', value: '$(POD)@$(NODE)' },
    { name: 'PERIOD_SECONDS', value: String(pushPeriodMs / 1000) },
  ]
  const command = ['python3', '-c', readFileSync(program, 'utf8')]
  return { containers: [{ name: 'main', image: 'skein.local/python:1', command, env, ...container }] }
}

/** The Deployment `chat`, whose pods have the label `app: chat` and spread evenly over the servers. */
export function webSocketDeployment(replicas: number, container: Partial<Container> = {}): object {
  const labels = { app: 'chat' }
  const spread = {
    maxSkew: 1,
    topologyKey: 'kubernetes.io/hostname',
    whenUnsatisfiable: 'DoNotSchedule',
    labelSelector: { matchLabels: labels },
    matchLabelKeys: ['pod-template-hash'],
  }
  const pod = pythonPod(join(import.meta.dir, 'server.py'), {
    readinessProbe: { tcpSocket: { port: webSocketPort }, periodSeconds: 2 },
    lifecycle: { preStop: { sleep: { seconds: 2 } } },
    ...container,
  })
  const template = { metadata: { labels }, spec: { ...pod, topologySpreadConstraints: [spread] } }
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'chat' },
    spec: { replicas, selector: { matchLabels: labels }, template },
  }
}
