import { describe, expect, test } from 'bun:test'
import type { Pod, PodStatus, Service } from '../../../api/schema/generated/types/core-v1.ts'
import type { EndpointConditions, EndpointSlice } from '../../../api/schema/generated/types/discovery-v1.ts'
import { LocalPods } from './local-pods.ts'
import { decodeReport } from './pod-reports.ts'

const pod = (uid: string): Pod => ({ metadata: { uid, name: uid, namespace: 'default' }, spec: { containers: [] } })
const status = (ip: string | undefined, ready = 'True', phase = 'Running'): PodStatus => ({
  phase,
  podIP: ip,
  podIPs: ip ? [{ ip }] : undefined,
  conditions: [{ type: 'Ready', status: ready }],
})
const slice = (
  ...endpoints: [uid: string | undefined, ip: string, conditions?: EndpointConditions][]
): EndpointSlice => ({
  addressType: 'IPv4',
  endpoints: endpoints.map(([uid, ip, conditions = { ready: true }]) => ({
    addresses: [ip],
    conditions,
    targetRef: uid === undefined ? undefined : { kind: 'Pod', uid },
  })),
})
const service: Service = { spec: {} }

/** Addresses of a slice, those that are not ready in brackets. */
function seen(pods: LocalPods, slices: EndpointSlice[], of = service): string {
  const endpoints = pods.currentSlices(of, slices).flatMap((one) => one.endpoints ?? [])
  return endpoints.map(({ addresses: [ip], conditions }) => (conditions?.ready ? ip : `(${ip})`)).join(' ')
}

describe('after a reboot, of which the cluster knows nothing', () => {
  const before = [slice(['web', '10.42.0.2'], ['db', '10.42.0.3'], ['far', '10.42.1.2'], [undefined, '192.0.2.1'])]

  test('services follow their pods', () => {
    const pods = new LocalPods()
    expect(seen(pods, before)).toBe('10.42.0.2 10.42.0.3 10.42.1.2 192.0.2.1')
    expect(pods.tell(pod('web'), status('10.42.0.3'))).toEqual(['web', '10.42.0.3'])
    // The address of `db` is another's now: what is meant for it must not come there.
    expect(seen(pods, before)).toBe('10.42.0.3 10.42.1.2 192.0.2.1')
    pods.tell(pod('db'), status('10.42.0.4', 'False'))
    expect(seen(pods, before)).toBe('10.42.0.3 (10.42.0.4) 10.42.1.2 192.0.2.1')
    pods.tell(pod('db'), status('10.42.0.4'))
    expect(seen(pods, before)).toBe('10.42.0.3 10.42.0.4 10.42.1.2 192.0.2.1')
    expect(pods.current(pod('db')).status?.podIPs).toEqual([{ ip: '10.42.0.4' }])
  })

  test('a pod without an address, or at its end, has no part in it', () => {
    const pods = new LocalPods()
    pods.tell(pod('web'), status(undefined))
    pods.tell(pod('db'), status('10.42.0.3', 'False', 'Failed'))
    expect(seen(pods, before)).toBe('10.42.1.2 192.0.2.1')
  })
})

test('what only the cluster knows holds: that a pod terminates, and that readiness does not matter', () => {
  const pods = new LocalPods()
  pods.tell(pod('web'), status('10.42.0.2'))
  const terminating = [slice(['web', '10.42.0.2', { ready: false, serving: true, terminating: true }])]
  expect(seen(pods, terminating)).toBe('(10.42.0.2)')
  pods.tell(pod('web'), status('10.42.0.2', 'False'))
  expect(seen(pods, [slice(['web', '10.42.0.2'])], { spec: { publishNotReadyAddresses: true } })).toBe('10.42.0.2')
})

test('only what services depend on makes them look again', () => {
  const pods = new LocalPods()
  expect(pods.tell(pod('web'), status('10.42.0.2'))).not.toEqual([])
  expect(pods.tell(pod('web'), { ...status('10.42.0.2'), message: 'other' })).toEqual([])
  expect(pods.tell(pod('web'), undefined)).toEqual(['web', '10.42.0.2'])
  expect(pods.tell(pod('web'), undefined)).toEqual([])
})

test("a node's report carries both addresses of a dual-stack pod", () => {
  const own = new LocalPods()
  const dual = { metadata: { uid: 'dual' } }
  const podIPs = [{ ip: 'fd42::2' }, { ip: '10.42.0.2' }]
  own.tell(dual, { podIPs })
  const received = decodeReport(Buffer.from(JSON.stringify({ pods: own.report() })))
  expect(LocalPods.fromReport(received!).current(dual).status?.podIPs).toEqual(podIPs)
})

test('an endpoint that only the control plane considers not ready gets its topology hints back', () => {
  const pods = new LocalPods()
  pods.tell(pod('web'), status('10.42.0.2'))
  const stale = slice(['web', '10.42.0.2', { ready: false }])
  stale.endpoints![0]!.zone = 'shop'
  const hintsFor = (of: Service) => pods.currentSlices(of, [stale])[0]!.endpoints![0]!.hints
  expect(hintsFor({ spec: { trafficDistribution: 'PreferClose' } })).toEqual({ forZones: [{ name: 'shop' }] })
  expect(hintsFor(service)).toBeUndefined()
})

test('an address is vacant from the end of its last pod until another pod gets it', () => {
  const pods = new LocalPods()
  for (const uid of ['web', 'sidecar']) pods.tell(pod(uid), status('10.42.0.2'))
  pods.tell(pod('sidecar'), undefined)
  expect(pods.vacantAddresses()).toEqual([])
  pods.tell(pod('web'), status('10.42.0.2', 'False', 'Failed'))
  expect(pods.vacantAddresses()).toEqual(['10.42.0.2'])
  pods.tell(pod('db'), status('10.42.0.2'))
  expect(pods.vacantAddresses()).toEqual([])
})
