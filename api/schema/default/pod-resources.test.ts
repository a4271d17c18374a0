import { expect, test } from 'bun:test'
import type { ResourceRequirements } from '../generated/types/core-v1.ts'
import { completePodResources } from './pod-resources.ts'

function completed(resources: ResourceRequirements, ...ofContainers: ResourceRequirements[]) {
  const spec = { resources, containers: ofContainers.map((own, i) => ({ name: `c${i}`, resources: own })) }
  completePodResources(spec)
  return spec.resources
}

const small = { requests: { cpu: '100m' }, limits: { cpu: '300m' } }

test("requests are the containers' together, else the pod's limits", () => {
  const limits = { cpu: '1', memory: '1Gi' }
  expect(completed({ limits }, small, small)).toEqual({ limits, requests: { cpu: '200m', memory: '1Gi' } })
})

test('a pod is limited where all its containers are, and never below its request', () => {
  expect(completed({ requests: { cpu: '200m' } }, small, small).limits).toEqual({ cpu: '600m' })
  expect(completed({ requests: { cpu: '2' } }, small, small).limits).toEqual({ cpu: '2' })
  expect(completed({ requests: { cpu: '200m' } }, small, {}).limits).toBeUndefined()
})

test('a pod that names nothing gets nothing', () => {
  expect(completed({}, small)).toEqual({})
})
