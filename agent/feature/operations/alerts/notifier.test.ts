import { expect, test } from 'bun:test'
import recorded from '../../../../test/fixtures/alert-ledger-0.6.0.json'
import { messageOf } from '../../../../test/lab/failure.ts'
import { componentStarting } from '../../../framework/warnings.ts'
import type { LedgerEntry } from './model/ledger.ts'
import { mailText } from './notification.ts'
import { parseReceiver } from './receiver.ts'
import { AlertingCluster, warningOf } from './test/alerting-cluster.ts'

test('a failing health check is alerted in the next round, once, with its code and remedy', async () => {
  await using cluster = await AlertingCluster.open(3)
  const fields = { subject: 's1', severity: 'critical', isHealthCheck: true } as const
  cluster.warnings.s3 = [warningOf('no-path', 'no path to s1', fields)]
  expect(await cluster.during(0.25)).toEqual(['ops by s1: Problem: on s3: no path to s1'])
  expect(await cluster.during(3)).toEqual([])
  const [notification] = cluster.notifications
  expect(notification!.wrong).toEqual([
    {
      id: '2da3a9a003e31177',
      text: 'no path to s1',
      nodes: ['s3'],
      code: 'no-path',
      subject: 's1',
      severity: 'critical',
      remedy: 'Fix it.',
    },
  ])
  expect(mailText(notification!)).toContain('Problem: on s3: no path to s1\n\nno-path s1 (critical): Fix it.\n')
})

test('a lasting warning is alerted once, whatever its text and through restarts, and resolved once', async () => {
  await using cluster = await AlertingCluster.open(3)
  const { warnings } = cluster
  warnings.s3 = [warningOf('hiccup', 'a hiccup')]
  expect(await cluster.during(0.75)).toEqual([])
  const noLeader = warningOf('no-leader', 'no <!channel>\nleader', { scope: 'cluster' })
  Object.assign(warnings, { s2: [warningOf('full', '900 MB are free'), noLeader], s3: [noLeader] })
  expect(await cluster.during(3)).toEqual([
    'ops by s1: Problem: on s2: 900 MB are free | Problem: on s2, s3: no &lt;!channel&gt; leader',
  ])
  warnings.s2 = [warningOf('full', 'the disk is nearly full')]
  for (const name of cluster.nodes.keys()) await cluster.restart(name)
  expect(await cluster.during(3)).toEqual([])
  warnings.s1 = warnings.s2.splice(0)
  expect(await cluster.during(3)).toEqual([
    'ops by s1: Problem: on s1: the disk is nearly full | Resolved: on s2: 900 MB are free',
  ])
}, 120_000)

test('the id of an alert follows from its code and subject, not from its text', async () => {
  await using cluster = await AlertingCluster.open(1)
  for (const warnings of [[warningOf('hot', 'it is hot')], [], [warningOf('hot', 'the CPU overheats')]]) {
    cluster.warnings.s1 = warnings
    await cluster.during(1.5)
  }
  const ids = cluster.notifications.flatMap(({ wrong, over }) => [...wrong, ...over].map(({ id }) => id))
  expect(ids).toEqual(Array(3).fill(ids[0]))
}, 120_000)

test('alerts that 0.6.0 opened, also under ids from their texts, are not repeated, and are resolved under those ids', async () => {
  await using cluster = await AlertingCluster.open(3)
  await cluster.notifier('s1').learn(recorded.lines as LedgerEntry[])
  Object.assign(cluster.warnings, structuredClone(recorded.warnings))
  expect(await cluster.during(3)).toEqual([])
  // One alert stands for both ports of s1.
  cluster.warnings.s1!.shift()
  expect(await cluster.during(3)).toEqual([])
  for (const name of cluster.nodes.keys()) cluster.warnings[name] = []
  await cluster.during(3)
  const resolved = cluster.notifications.flatMap(({ over }) => over.map(({ id }) => id))
  expect(resolved.sort()).toEqual(recorded.lines.map(({ id }) => id).sort())
}, 120_000)

test('the alerts of a node that is still starting are not resolved', async () => {
  await using cluster = await AlertingCluster.open(2)
  cluster.warnings.s2 = [warningOf('hot', 'hot')]
  await cluster.during(1.5)
  cluster.warnings.s2 = [componentStarting('runtime')]
  expect(await cluster.during(2)).toEqual([expect.stringMatching(/Problem: [^|]*is still starting$/)])
}, 120_000)

test('when the coordinator falls silent, the others alert that, repeat nothing, and resolve none of its alerts', async () => {
  await using cluster = await AlertingCluster.open(3)
  const { warnings, network, barred } = cluster
  Object.assign(warnings, { s1: [warningOf('hot', 'hot')], s3: [warningOf('cold', 'cold')] })
  expect(await cluster.during(2)).toHaveLength(1)
  network.cut('s1')
  barred.add('s1').add('s2')
  expect(await cluster.during(5)).toEqual([expect.stringMatching(/^ops by s3: Problem: s1 is down[^|]*$/)])
  network.heal('s1')
  barred.clear()
  expect(await cluster.during(5)).toEqual([expect.stringMatching(/^ops by s1: Resolved: s1 is down[^|]*$/)])
}, 120_000)

test('a receiver that fails is notified later, and the others get an alert about it', async () => {
  await using cluster = await AlertingCluster.open(1, { receivers: ['ops', 'chat'] })
  cluster.barred.add('chat')
  const failure = `no node can deliver a message to chat; from s1: ${cluster.webhook.url.host} responded with status 302`
  expect(await messageOf(cluster.notifier('s1').test('chat'))).toBe(failure)
  cluster.warnings.s1 = [warningOf('hot', 'hot')]
  expect(await cluster.during(4)).toEqual(['ops by s1: Problem: on s1: hot', `ops by s1: Problem: ${failure}`])
  cluster.barred.clear()
  expect(await cluster.during(6)).toEqual(['chat by s1: Problem: on s1: hot', `ops by s1: Resolved: ${failure}`])
}, 120_000)

test.each([
  [{}, 'either webhook or mail'],
  [{ webhook: 'file:///hush' }, 'begins with https://'],
  [{ webhook: 'https://chat.test', password: 'hush' }, 'password cannot be used with webhook'],
  [{ webhook: 'https://chat.test', token: 'hush\nhush' }, 'one word'],
  [{ webhook: 'https://chat.test', after: '1' }, 'from 5s'],
  [{ mail: 'ann@shop.test' }, 'smtp: expected HOST'],
  [{ mail: 'ann@shop.test', smtp: 'smtp://ann:hush@mail.test' }, 'user and password separately'],
  [{ mail: 'ann@shop.test', smtp: 'mail.test', from: 'a@shop.test\nBcc: b' }, 'from: expected an address'],
  [{ mail: 'ann@shop.test', smtp: 'mail.test', user: 'ann' }, 'must be given together'],
])('%j is refused', (settings, sentence) => {
  expect(() => parseReceiver('ops', settings)).toThrow(sentence)
  expect(() => parseReceiver('ops', settings)).not.toThrow('hush')
})

test('a loss is alerted in the next round', async () => {
  await using cluster = await AlertingCluster.open(1)
  cluster.warnings.s1 = [{ ...warningOf('lost', 'writes were lost'), loss: { volume: 'shop/data' } }]
  expect(await cluster.during(0.25)).toEqual(['ops by s1: Problem: on s1: writes were lost'])
}, 120_000)
