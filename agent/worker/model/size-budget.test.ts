import { expect, test } from 'bun:test'
import type { Container, Service } from '../../../api/schema/generated/types/core-v1.ts'
import { containerConfig } from '../container-config/configuration.ts'
import { containerEnvironment, type EnvironmentSources } from '../container-config/environment.ts'
import { testPod } from '../pod/test/model.ts'
import { expandStrict } from './variable-expansion.ts'

const large = 'x'.repeat(100_000)
const many = <T>(count: number, make: (n: number) => T) => Array.from({ length: count }, (_, n) => make(n))
const sources: EnvironmentSources = {
  configMaps: new Map([['large', { data: { key: large } }]]),
  secrets: new Map([['large', { data: { key: btoa(large) } }]]),
  services: [],
  fields: { hostIPs: [], podIPs: [], allocatable: {} },
  file: () => `A='b'\n#${large}`,
}

function environmentOf(own: Partial<Container>, { containers = 1, services = [] as Service[] } = {}) {
  const pod = testPod({ containers: many(containers, (n) => ({ name: `c${n}`, ...own })) })
  pod.metadata!.annotations = { large }
  return containerEnvironment(pod, pod.spec!.containers[0]!, { ...sources, services })
}

const ref = { name: 'large', key: 'key' }
const doubling = [{ name: 'V0', value: large }, ...many(7, (n) => ({ name: `V${n + 1}`, value: `$(V${n})$(V${n})` }))]

test.each<[string, Partial<Container>]>([
  ['variables that double', { env: doubling }],
  [
    'one variable that is set again and again',
    { env: [doubling[0]!, ...many(50, () => ({ name: 'A', value: '$(V0)' }))] },
  ],
  ['a ConfigMap under many prefixes', { envFrom: many(50, (n) => ({ prefix: `P${n}`, configMapRef: ref })) }],
  ['a Secret under many prefixes', { envFrom: many(50, (n) => ({ prefix: `P${n}`, secretRef: ref })) }],
  ['one key many times', { env: many(50, (n) => ({ name: `V${n}`, valueFrom: { secretKeyRef: ref } })) }],
  [
    'one annotation many times',
    {
      env: many(50, (n) => ({
        name: `V${n}`,
        valueFrom: { fieldRef: { fieldPath: "metadata.annotations['large']" } },
      })),
    },
  ],
])('the environment is limited: %s', (_, container) => {
  expect(() => environmentOf(container)).toThrow(
    'the environment of container c0 would exceed the limit of 4194304 bytes',
  )
})

test('the containers of a pod share a limit', () => {
  const container = { envFrom: many(10, (n) => ({ prefix: `P${n}`, secretRef: ref })) }
  expect(environmentOf(container, { containers: 8 }).get('P9key')).toBe(large)
  expect(() => environmentOf(container, { containers: 64 })).toThrow('limit of 524288 bytes')
})

test('service links and reads of files are limited', () => {
  const ports = many(1000, (n) => ({ name: `p${n}`, port: n + 1 }))
  const services = many(40, (n) => ({
    metadata: { name: `s${n}`, namespace: 'default' },
    spec: { clusterIP: '10.0.0.1', ports },
  }))
  expect(() => environmentOf({}, { services })).toThrow('enableServiceLinks: false')
  const env = many(700, () => ({ name: 'A', valueFrom: { fileKeyRef: { volumeName: 'v', path: 'f', key: 'A' } } }))
  expect(() => environmentOf({ env })).toThrow('fileKeyRef would exceed the limit')
})

test('command, args and subPathExpr are limited', () => {
  const environment = new Map([['A', large]])
  const container = { name: 'c', command: many(25, () => '$(A)'), args: ['$(A)'.repeat(25)] }
  const settings = { environment } as Parameters<typeof containerConfig>[2]
  expect(() => containerConfig(testPod({}), container, settings)).toThrow('args of container c would exceed the limit')
  expect(() => expandStrict('$(A)', environment)).toThrow('subPathExpr would exceed the limit of 4096 bytes')
})
