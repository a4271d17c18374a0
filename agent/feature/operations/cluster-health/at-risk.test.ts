import { expect, test } from 'bun:test'
import { RiskChecks } from '../../../framework/lifecycle/risk-checks.ts'
import { volumeRestored } from '../../data/backup/volume/model/warnings.ts'
import { accessRisks, singleWayIn } from '../../network/connect/risks.ts'
import { pvcUnprotected } from '../../sites/sites/protect/warnings.ts'
import { noHeartbeat } from '../alerts/risks.ts'
import { withRisks } from './at-risk.ts'
import { describeAlone } from './incident/describe.ts'
import { byFailover } from './shared/failovers.ts'
import { brokenOf, type ClusterHealth, type Loss } from './shared/health.ts'
import { healthText } from './text.ts'

const healthy: ClusterHealth = {
  cluster: 'c',
  node: 'a',
  time: '',
  state: 'healthy',
  hasQuorum: true,
  sites: [],
  incidents: [],
  unknown: [],
  risks: [],
  losses: [],
}

test('a risk changes the first line until it is accepted, but never the state', () => {
  const risks = [singleWayIn('a'), singleWayIn('b')]
  const health = withRisks(healthy, { risks }, [risks[0]!])
  expect(health.state).toBe('healthy')
  expect(healthText(health)).toStartWith('cluster c: working, 1 risk (')
  expect(healthText(health)).not.toContain('[single-way-in a]')
  expect(healthText(health, true)).toContain('[single-way-in a]')
  expect(healthText(withRisks(healthy, { risks }, risks))).toStartWith('cluster c: healthy (')
})

test('an alerted risk stays an incident for programs, and is shown once', () => {
  const warning = pvcUnprotected('shop', ['db'])
  const incidents = [{ ...describeAlone({ id: warning, warning, nodes: [] }), acknowledged: false }]
  const health = withRisks({ ...healthy, incidents }, { risks: [{ ...noHeartbeat(), repeats: warning }] }, [])
  expect(health).toMatchObject({ incidents, risks: [{ id: 'pvc-unprotected shop' }] })
  expect(brokenOf(health)).toEqual([])
})

test('many risks of one kind are limited, and do not hide another kind', () => {
  const risks = [...Array.from({ length: 300 }, (_, index) => singleWayIn(`n${index}`)), noHeartbeat()]
  expect(healthText(withRisks(healthy, { risks }, []))).toMatch(/\[no-heartbeat].*only 200 of 300/s)
})

test('a failed check is unknown, and the other checks still count', async () => {
  const checks = new RiskChecks()
  checks.add('backup', () => Promise.reject(new Error('no store')))
  expect(healthText(withRisks(healthy, await checks.run([]), []))).toMatch(/working, not fully checked.*no store/s)
  checks.add('alerts', () => ({ risks: [noHeartbeat()] }))
  expect(await checks.run([{ name: 'keys' }])).toMatchObject({ risks: { length: 1 }, unknown: { length: 2 } })
})

test.each([
  [['a:1'], 1, 1],
  [['a:1'], 0, 0],
  [['a:1', 'other:1'], 1, 0],
])('one public node, the rendezvous %j and %d profiles give %d risks', (rendezvous, profiles, count) => {
  const members = [
    { name: 'a', listens: true, publicAddress: 'a:1' },
    { name: 'b', rendezvous },
  ]
  expect(accessRisks(members, profiles).risks).toHaveLength(count)
})

test('an acknowledged loss is not broken', () => {
  const warning = volumeRestored('shop/db', 'pv', '2030-01-01T00:00:00Z')
  const incidents = [{ ...describeAlone({ id: warning, warning, nodes: [] }), acknowledged: true }]
  expect(brokenOf({ ...healthy, incidents, losses: [] })).toEqual([])
})

test('the losses of one failover are one entry', () => {
  const loss = (volume: string, server: string | undefined, time: string): Loss => {
    return { id: volume, code: '', subject: '', text: '', remedy: '', volume, server, until: `2027-01-04T${time}Z` }
  }
  const losses = [
    loss('a', 's1', '16:02:12'),
    loss('b', 's2', '16:02:11'),
    loss('c', 's1', '16:02:10'),
    loss('a', 's1', '16:01:00'),
    loss('d', 's1', '15:00:00'),
    loss('e', undefined, '15:00:00'),
    loss('f', undefined, '15:00:00'),
  ]
  expect(byFailover(losses).map((own) => own.map(({ volume }) => volume).join(''))).toEqual(['ac', ...'badef'])
})
