import { expect, test } from 'bun:test'
import { defineWarning, type Warning, warningIdOf } from '../../../framework/warning.ts'
import type { LocalVolume } from '../../data/backup/shared/volume.ts'
import { volumeNotBackedUp } from '../../data/backup/volume/model/risks.ts'
import { crashLoop } from '../alerts/applications/warnings.ts'
import { describeAlone } from './incident/describe.ts'
import { namespaceHealth } from './of-namespace.ts'
import type { ClusterHealth, Incident } from './shared/health.ts'
import { healthText } from './text.ts'

const kind = {
  severity: 'warning',
  scope: 'cluster',
  causedBy: [],
  summary: 'A port is taken.',
  remedy: 'Change it.',
} as const
const conflict = defineWarning({ ...kind, code: 'test-conflict' }, (object: string) => ({
  object,
  text: `${object} wants the port of bank/vault`,
  remedy: 'ask bank',
}))
const ofSite = defineWarning({ ...kind, code: 'test-site' }, () => ({ subject: 'shop/s1', text: 'bank is there' }))
const crash = (namespace: string) => crashLoop({ kind: 'Deployment', namespace, name: 'web' }, 'web-1', 'web')
const alone = (warning: Warning): Incident => ({
  ...describeAlone({ id: warningIdOf(warning, 's1'), warning, nodes: [] }),
  acknowledged: false,
})
const warnings = [crash('bank'), crash('shop'), conflict('shop/till'), ofSite()]
const down: Incident = {
  ...alone(ofSite()),
  kind: 'node-down',
  nodes: ['s2'],
  consequences: ['2 workloads have no ready pod: bank/statefulset/db, shop/statefulset/db'],
  details: ['bank', 'shop'].map((name) => ({
    code: 'workload-unavailable',
    subject: `${name}/statefulset/db`,
    text: `the StatefulSet ${name}/db has no ready pod`,
  })),
}
const health: ClusterHealth = {
  cluster: 'fleet',
  node: 's1',
  time: '2030-01-01T00:00:00Z',
  state: 'critical',
  hasQuorum: true,
  sites: [{ name: 'bank', state: 'healthy', status: { state: 'up', evidence: '' }, nodes: [] }],
  incidents: [down, ...warnings.map(alone)],
  unknown: ['the pods of bank/deployment/new are still starting'],
  risks: warnings.map((one) => ({ ...one, id: 'any bank', accepted: false })),
  losses: [],
}

test('a namespace gets its own problems, and no word of another namespace', () => {
  const own = namespaceHealth({ health, warnings, outages: [] }, 'shop')
  expect(JSON.stringify(own)).not.toContain('bank')
  expect(own.incidents.map(({ title }) => title)).toEqual([
    'the StatefulSet shop/db has no ready pod',
    'the Deployment shop/web is in a crash loop',
    'shop/till: A port is taken.',
  ])
  expect(healthText(own)).toMatch(/^namespace shop: critical.*related: a server is down \(s2\)/s)
})

test('a namespace without problems is healthy, unless that cannot be known', () => {
  const stateOf = (changes: Partial<ClusterHealth>, outages = []) =>
    namespaceHealth({ health: { ...health, ...changes }, warnings, outages }, 'depot').state
  const silent = [{ name: '', state: 'unknown', nodes: [{ name: 's2', state: 'unknown', voter: false }] }]
  const starting = [{ warning: crash('depot'), nodes: [], isStarting: true }]
  expect(stateOf({})).toBe('healthy')
  expect([stateOf({ hasQuorum: false }), stateOf({ sites: silent as never }), stateOf({}, starting as never)]).toEqual(
    Array(3).fill('unknown'),
  )
})

test("a namespace's users are told how to make a volume's first backup", () => {
  const risk = volumeNotBackedUp({ claim: 'shop/data' } as LocalVolume, true)
  const risks = [{ ...risk, id: 'risk', accepted: false }]
  const own = namespaceHealth({ health: { ...health, risks }, warnings: [risk], outages: [] }, 'shop')
  expect(own.risks?.[0]?.remedy).toContain('skein volumes backup shop/data')
})

test('a summary has no full stop before the time', () => {
  const incidents = [{ ...alone(conflict('shop/till')), since: health.time }]
  const own = namespaceHealth({ health: { ...health, incidents, risks: [] }, warnings, outages: [] }, 'shop')
  expect(healthText(own)).toContain('A port is taken, since 2030')
})
