import { expect, test } from 'bun:test'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import type * as resource from '../../../../api/schema/generated/types/resource-v1.ts'
import { nameOf } from '../../object/meta.ts'
import { AllocatedState } from './allocated-state.ts'
import { allocationOf } from './allocation.ts'
import { findDevices } from './allocator.ts'
import { poolsOf } from './pools.ts'
import { AllocationError, alternativesOf, SelectorRuntimeError } from './request.ts'

interface Case {
  node: Node
  claims: resource.ResourceClaim[] | null
  classes: resource.DeviceClass[] | null
  slices: resource.ResourceSlice[] | null
  given: resource.DeviceRequestAllocationResult[]
  allocations?: resource.AllocationResult[] | null
  error?: string
}

function allocate({ node, claims, classes, slices, given }: Case) {
  const pools = poolsOf(slices ?? [])
  const classOf = (name: string) => classes?.find((one) => nameOf(one) === name)
  const requests = (claims ?? []).flatMap((claim) => alternativesOf(claim, classOf))
  const grants = findDevices(requests, node, { pools, allocatedState: new AllocatedState(pools, given) }, 10_000)
  return grants ? (claims ?? []).map((claim) => allocationOf(claim, grants, nameOf(node), () => 'shared')) : null
}

const file = join(import.meta.dir, '../../../../test/fixtures/device-allocations/cases.jsonl.gz')
const recorded = Bun.JSONL.parse(Bun.gunzipSync(readFileSync(file))) as Case[]
/** The API takes no claim of a later Kubernetes. */
const cases = recorded.filter(({ error }) => !error?.includes('unsupported'))

/** Kubernetes does not notice that a pool has moved to another node while its old slices are all there. */
function isFromStalePool({ slices, allocations, node }: Case): boolean {
  const moved = slices?.filter(
    ({ spec }) => spec.pool.generation > 1 && spec.nodeName && spec.nodeName !== nameOf(node),
  )
  return moved?.some(({ spec }) => spec.pool.name === allocations?.[0]?.devices?.results?.[0]?.pool) ?? false
}

test.each(cases)('case %# of Kubernetes gets the devices that Kubernetes gives', (one) => {
  if (isFromStalePool(one) || one.error?.includes('constraint would not be satisfied')) expect(allocate(one)).toBeNull()
  else if (one.error) expect(() => allocate(one)).toThrow(AllocationError)
  else expect(allocate(one)).toEqual(one.allocations ?? null)
})

test('a search among countless combinations is given up', () => {
  const devices = Array.from({ length: 31 }, (_, i) => ({ name: `d${i}` }))
  const pool = { name: 'p', generation: 1, resourceSliceCount: 1 }
  const requests = ['a', 'b'].map((name) => ({ name, exactly: { deviceClassName: 'any', count: 16 } }))
  const hopeless = {
    node: {},
    given: [],
    classes: [{ metadata: { name: 'any' }, spec: {} }],
    slices: [{ spec: { driver: 'example.com', pool, allNodes: true, devices } }],
    claims: [{ spec: { devices: { requests } } }],
  }
  expect(() => allocate(hopeless)).toThrow('timed out')
})

test('only a selector that fails on a device ends the attempt on all nodes, not one that does not compile', () => {
  const pool = { name: 'p', generation: 1, resourceSliceCount: 1 }
  const allocating = (expression: string) => () =>
    allocate({
      node: {},
      given: [],
      classes: [{ metadata: { name: 'any' }, spec: { selectors: [{ cel: { expression } }] } }],
      slices: [{ spec: { driver: 'example.com', pool, allNodes: true, devices: [{ name: 'd' }] } }],
      claims: [{ spec: { devices: { requests: [{ name: 'a', exactly: { deviceClassName: 'any', count: 1 } }] } } }],
    })
  expect(allocating("device.attributes['example.com'].missing == 1")).toThrow(SelectorRuntimeError)
  expect(allocating('device.')).toThrow(AllocationError)
  expect(allocating('device.')).not.toThrow(SelectorRuntimeError)
})
