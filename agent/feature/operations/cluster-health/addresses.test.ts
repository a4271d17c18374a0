import { expect, test } from 'bun:test'
import { nodeSilent } from '../../../cluster/warnings.ts'
import { type Warning, warningIdOf } from '../../../framework/warning.ts'
import { type AddressState, addressDown } from '../../network/addresses/index.ts'
import { responderFailing } from '../../network/load-balancer/announce/warnings.ts'
import { crashLoop, serviceWithoutWorkload, workloadUnavailable } from '../alerts/applications/warnings.ts'
import type { Outage } from './incident/outages.ts'
import { withAddressStates } from './published-addresses.ts'
import { clusterHealth } from './summary.ts'
import { healthText } from './text.ts'

const stateOf = (name: string, fields: Partial<AddressState>): AddressState => ({
  id: name,
  kind: 'Service',
  namespace: 'shop',
  name,
  address: '192.168.1.240',
  state: 'down',
  observer: 'a1',
  sinceMs: 0,
  ...fields,
})
const down = (name: string, fields: Partial<AddressState>): Warning => addressDown([stateOf(name, fields)])

function healthOf(warnings: Warning[], outages: Outage[] = []) {
  const seen = {
    observer: 'a1',
    nowMs: 0,
    hasQuorum: true,
    nodes: ['a1', 'a2'].map((name) => ({ name, site: 'a', isVoter: name === 'a1', isEdge: false, isGone: false })),
    symptoms: warnings.map((warning) => ({ id: warningIdOf(warning, 'a1'), warning, nodes: ['a1'] })),
    uncertain: [],
    acknowledged: new Set<string>(),
    impact: () => ({ facts: [], volumeWarnings: new Set<string>() }),
  }
  return clusterHealth('shop', seen, [], outages)
}

const summaryOf = (warnings: Warning[], outages?: Outage[]): string[] =>
  healthOf(warnings, outages).incidents.map(({ id, severity, details }) => `${severity} ${id}: ${details.length}`)

test('a dead server explains only the addresses whose pods it had', () => {
  const [ofDead, ofLive] = ['a2', 'a1'].map((node) => down(node, { reason: 'no-ready-pod', nodes: [node] }))
  expect(summaryOf([nodeSilent('a2'), ofDead!, ofLive!])).toEqual([
    'critical node-silent a2: 2',
    'critical address-down shop/service/a1: 1',
  ])
})

test('an address is listed under its workload, which then is critical', () => {
  const warning = workloadUnavailable({ kind: 'Deployment', namespace: 'shop', name: 'web' })
  const address = down('web', { reason: 'no-ready-pod', workloads: [warning.subject] })
  expect(summaryOf([address], [{ warning, nodes: [] }])).toEqual([
    'critical workload-unavailable shop/deployment/web: 2',
  ])
})

test('the mistake in a Service is not hidden by the outage of its own address', () => {
  const warning = serviceWithoutWorkload({ kind: 'Service', namespace: 'shop', name: 'web' }, 'app=wep', 'app=web')
  expect(summaryOf([down('web', { reason: 'no-ready-pod' })], [{ warning, nodes: [], isOwnFault: true }])).toEqual([
    'critical service-without-workload shop/service/web: 2',
  ])
})

test('a failing responder explains only the addresses that its node should announce', () => {
  const own = down('own', { reason: 'unannounced', nodes: ['a1'] })
  const other = down('other', { reason: 'unannounced', nodes: ['a2'], address: '192.168.2.240' })
  expect(summaryOf([responderFailing(), own, other])).toEqual([
    'critical address-down shop/service/other: 1',
    'critical address-responder-failing on a1: 2',
  ])
})

test('a new subnet is one incident', () => {
  const all = ['a', 'b', 'c'].map((name, at) => down(name, { reason: 'no-network', address: `192.168.1.24${at}` }))
  expect(summaryOf(all)).toEqual(['critical address-down shop/service/a: 3'])
  expect(healthOf(all).sites).toMatchObject([{ name: 'a', state: 'critical' }])
})

test('a cluster is not healthy while an address is down, but is while one is idle', () => {
  const healthWith = (fields: Partial<AddressState>) => withAddressStates(healthOf([]), [stateOf('web', fields)])
  expect(healthWith({ reason: 'unannounced' }).state).toBe('unknown')
  const idle = healthWith({ state: 'idle', reason: 'scaled-to-zero' })
  expect(idle.state).toBe('healthy')
  expect(healthText(idle)).toMatch(/192.168.1.240 +Service shop\/web +- +idle: no workload/)
})

test('a crash loop without a ready pod ranks above an outage that is not critical yet', () => {
  const [early, crashing] = ['early', 'crashing'].map((name) => ({ kind: 'Deployment', namespace: 'shop', name }))
  const outages = [early!, crashing!].map((one) => ({ warning: workloadUnavailable(one), nodes: [] }))
  expect(summaryOf([crashLoop(crashing!, 'pod', 'main')], outages)[0]).toContain('critical workload-crash-loop')
})
