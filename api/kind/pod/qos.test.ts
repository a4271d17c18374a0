import { expect, test } from 'bun:test'
import type { PodSpec } from '../../schema/generated/types/core-v1.ts'
import { qosClassOf } from './qos.ts'

const amounts = (cpu: string, memory: string) => ({ cpu, memory })

test('the quality of a pod follows from its resources, or those of its containers', () => {
  const container = (resources?: object) => ({ name: 'c', image: 'i', resources })
  const classOf = (spec: PodSpec) => qosClassOf({ spec })
  const full = { limits: amounts('1', '1Gi'), requests: amounts('1000m', '1024Mi') }
  const half = { limits: amounts('1', '1Gi'), requests: amounts('1', '1Mi') }
  expect(classOf({ containers: [container()] })).toBe('BestEffort')
  expect(classOf({ containers: [container(full)] })).toBe('Guaranteed')
  expect(classOf({ containers: [container(full)], initContainers: [container()] })).toBe('Burstable')
  expect(classOf({ containers: [container()], resources: full })).toBe('Guaranteed')
  expect(classOf({ containers: [container(full)], resources: {} })).toBe('Guaranteed')
  expect(classOf({ containers: [container(full)], resources: half })).toBe('Burstable')
  expect(classOf({ containers: [container()], resources: { limits: { cpu: '1' } } })).toBe('Burstable')
})
