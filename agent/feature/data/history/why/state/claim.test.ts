import { expect, test } from 'bun:test'
import type { VolumeState } from '../../../../../../api/object/volume-kind.ts'
import { podsCannotStart } from '../../../../../worker/runtime/warnings.ts'
import { volumeNearlyFull } from '../../../volumes/overview/warnings.ts'
import { explainClaim } from './claim.ts'
import type { Facts } from './facts.ts'
import { explainPod } from './pod.ts'

function explained(volume: Partial<VolumeState>, facts: Partial<Facts>): string {
  const replicated = { epoch: 1, primary: 'a', copies: ['b'], populated: true, ...volume }
  const event = {
    involvedObject: { uid: 'pvc' },
    reason: 'FailoverBlocked',
    message: 'failover is manual',
    lastTimestamp: '2030-01-01T10:00:00Z',
  }
  const all: Facts = {
    nowMs: Date.parse('2030-01-01T10:05:00Z'),
    get: () => undefined,
    list: ({ kind }) => (kind === 'Event' ? [event as never] : []),
    isControlledBy: () => false,
    volumeOf: () => ({ name: 'pv', primary: 'a', replicated }),
    server: () => ({ state: 'up', evidence: '' }),
    report: () => 'silent',
    volumeSummary: () => undefined,
    incidents: () => [],
    fullness: () => undefined,
    addresses: () => [],
    ...facts,
  }
  return JSON.stringify(explainClaim(all, { metadata: { name: 'data', uid: 'pvc' }, status: { phase: 'Bound' } }))
}

test('a moving volume shows the progress of its copy', () => {
  const copies = [{ node: 'b', role: 'copy', transfer: { sentBytes: 12_300_000, percent: 41.5 } }]
  const text = explained({ handover: { to: 'b' } }, { volumeSummary: () => ({ copies, problems: [] }) as never })
  expect(text).toMatch(/moving from server a to b.*12.3 MB, 41% so far/)
})

test('a blocked failover is shown only for the present outage', () => {
  const deadSince = (since: string): string => explained({}, { server: () => ({ state: 'dead', since, evidence: '' }) })
  expect(deadSince('2030-01-01T09:59:00Z')).toMatch(/5 min ago: failover is manual.*Server a is dead/)
  expect(deadSince('2030-01-01T10:04:00Z')).not.toContain('manual')
  expect(deadSince('2030-01-01T10:04:00Z')).toMatch(/copy may lack acknowledged writes.*skein volumes promote/)
})

test('a cut-off server is a cause only from outside its site', () => {
  const server: Facts['server'] = () => ({ state: 'cut-off', evidence: '' })
  expect(explained({}, { server })).toContain('Server a is cut off')
  expect(explained({}, { server, report: () => ({}) })).toContain('"isHealthy":true')
})

test("a starting pod is explained by its server's fault, and not by another application's outage", () => {
  const codes = ['workload-unavailable', volumeNearlyFull.kind.code, podsCannotStart.kind.code]
  const facts = {
    get: () => 'hidden',
    list: () => [],
    server: () => ({ state: 'up' }),
    report: () => undefined,
    incidents: () => codes.map((code) => ({ kind: 'other', code, title: code, nodes: ['a'] })),
  } as unknown as Facts
  const { causes } = explainPod(facts, { metadata: { name: 'web' }, spec: { nodeName: 'a', containers: [] } })
  expect(causes?.map(({ text }) => text)).toEqual(['An incident is open: pods-cannot-start'])
})
