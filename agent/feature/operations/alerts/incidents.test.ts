import { expect, setDefaultTimeout, test } from 'bun:test'
import { diskReserveReleased, diskSpaceLow, storeFailing, votersUnreachable } from '../../../node/status/warnings.ts'
import { nodePressure } from '../../../worker/eviction/warnings.ts'
import { fileSystemErrors, fileSystemReadOnly } from '../../data/disk-health/warnings.ts'
import { volumeCopyStale } from '../../data/volumes/overview/warnings.ts'
import { notificationOf } from './notification.ts'
import { AlertingCluster, warningOf } from './test/alerting-cluster.ts'
import { webhookRequest } from './webhook-formats.ts'

setDefaultTimeout(120_000)

const stale = volumeCopyStale('shop/db', 's3', '12m behind')
const pastOf = (cluster: AlertingCluster, node: string) => cluster.notifier(node).incidents.past.map(({ id }) => id)

async function afterOutage(): Promise<AlertingCluster> {
  const cluster = await AlertingCluster.open(3)
  cluster.warnings.s2 = [votersUnreachable(3, ['s3'], true)]
  expect(await cluster.during(0.5)).toEqual([])
  cluster.network.cut('s3')
  cluster.nodes.delete('s3')
  expect(await cluster.during(5)).toEqual([expect.stringMatching(/Problem: s3 is down[^|]*\| - 2 of 3 voters[^|]*$/)])
  cluster.warnings.s2 = [stale]
  expect(await cluster.during(5)).toEqual([])
  await cluster.restart('s3')
  cluster.network.heal('s3')
  expect(await cluster.during(5)).toEqual([])
  return cluster
}

test('consequences that begin before a server is down and end after its return share its alert', async () => {
  await using cluster = await afterOutage()
  cluster.warnings.s2 = []
  expect(await cluster.during(5)).toEqual(['ops by s1: Resolved: s3 is down'])
  await cluster.restart('s2')
  expect(pastOf(cluster, 's2')).toEqual(['node-silent s3'])
})

test('a consequence that does not end gets its own alert', async () => {
  await using cluster = await afterOutage()
  expect(await cluster.during(10)).toEqual([expect.stringMatching(/Problem: on s2: the copy .*Resolved: s3 is down$/)])
})

test('a node whose connection returns before its links does not send its own view of the cut', async () => {
  await using cluster = await AlertingCluster.open(3)
  cluster.network.cut('s1')
  cluster.offline.add('s1')
  expect(await cluster.during(2)).toEqual([expect.stringMatching(/^ops by s2: Problem: s1 is down/)])
  cluster.offline.clear()
  expect(await cluster.during(1.5)).toEqual([])
  cluster.network.heal('s1')
  expect(await cluster.during(12)).toEqual(['ops by s1: Resolved: s1 is down'])
})

test('the last node alerts the loss of the others after its own connection has returned', async () => {
  await using cluster = await AlertingCluster.open(3)
  cluster.hasQuorum = false
  cluster.network.cut('s1')
  cluster.offline.add('s1').add('s2').add('s3')
  await cluster.during(2)
  cluster.offline.delete('s1')
  expect(await cluster.during(8)).toEqual([
    expect.stringMatching(/Problem: s1 is cut off from all other nodes.*cannot reach s2, s3$/),
  ])
})

test('a full disk is one alert, but an unrelated problem and a late outage have their own', async () => {
  await using cluster = await AlertingCluster.open(2)
  const during = (minutes: number, ...warnings: (typeof stale)[]) => {
    cluster.warnings.s2 = warnings
    return cluster.during(minutes)
  }
  const [low, pressure] = [diskSpaceLow(9e8), nodePressure('DiskPressure')]
  expect(await during(2, pressure)).toEqual([expect.stringContaining('Problem: the disk of s2 is nearly full')])
  expect(await during(15, low, pressure, diskReserveReleased('/data'))).toEqual([])
  expect(await during(2, low, warningOf('hot', 'hot'))).toEqual(['ops by s1: Problem: on s2: hot'])
  expect(await during(2, low)).toEqual(['ops by s1: Resolved: on s2: hot'])
  expect(await during(2, low, storeFailing())).toEqual([expect.stringContaining('Problem: on s2: the store')])
  await during(2, pressure)
  expect(await during(2)).toEqual(['ops by s1: Resolved: the disk of s2 is nearly full'])
})

test('incidents are recorded without receivers, by whichever node coordinates, and cause no calls while they last', async () => {
  await using cluster = await AlertingCluster.open(3, { receivers: [] })
  cluster.warnings.s3 = [diskSpaceLow(9e8)]
  await cluster.during(2)
  cluster.takeCalls()
  await cluster.during(30)
  expect(cluster.takeCalls()).toEqual([])
  cluster.network.cut('s1')
  cluster.warnings.s3 = []
  await cluster.during(2)
  const { since, until } = cluster.notifier('s3').incidents.past[0]!
  expect(Date.parse(until!) - Date.parse(since!)).toBe(32 * 60_000)
})

test('the nodes of a cut-off site may return one after the other', async () => {
  await using cluster = await AlertingCluster.open(3)
  cluster.sites = { s1: 'office', s2: 'shop', s3: 'shop' }
  cluster.gone = ['s2', 's3']
  for (const name of cluster.gone) {
    cluster.network.cut(name)
    cluster.offline.add(name)
  }
  expect(await cluster.during(2)).toEqual([expect.stringContaining('Problem: the site shop (s2, s3) is cut off')])
  cluster.network.heal('s2')
  cluster.network.cut('s3')
  expect(await cluster.during(0.75)).toEqual([])
  cluster.network.heal('s3')
  expect(await cluster.during(2)).toEqual(['ops by s1: Resolved: the site shop (s2, s3) is cut off'])
})

test('a server in a reboot loop is alerted, although each failure is shorter than the delay', async () => {
  await using cluster = await AlertingCluster.open(3)
  cluster.warnings.s2 = [stale]
  const sent: string[] = []
  for (let boot = 0; boot < 6; boot++) {
    cluster.network.cut('s3')
    cluster.nodes.delete('s3')
    sent.push(...(await cluster.during(0.75)))
    await cluster.restart('s3')
    cluster.network.heal('s3')
    sent.push(...(await cluster.during(3)))
  }
  expect(sent).toEqual([expect.stringMatching(/Problem: s3 is down/)])
})

test('without receivers, a cluster that has no leader stops polling', async () => {
  await using cluster = await AlertingCluster.open(3, { receivers: [] })
  cluster.hasQuorum = false
  await cluster.during(6)
  cluster.takeCalls()
  cluster.warnings.s3 = [diskSpaceLow(9e8)]
  await cluster.during(5)
  expect(cluster.takeCalls()).toEqual([])
  cluster.hasQuorum = true
  await cluster.during(2)
  expect(cluster.notifier('s1').incidents.open).toHaveLength(1)
})

test('consequences do not displace alerts from a chat message', () => {
  const wrong = ['s1', 's2', 's3'].map((id) => ({
    id,
    text: `${id} is down`,
    nodes: [],
    consequences: ['x'.repeat(990)],
  }))
  const { body } = webhookRequest(
    'discord',
    new URL('https://chat.test'),
    notificationOf('shop', { wrong, over: [] }, 0),
  )
  expect(JSON.stringify(body)).toContain('s3 is down')
})

test.each(['json', 'teams', 'discord'] as const)('quoted text is neither a mention nor a link in %s', (format) => {
  const wrong = [{ id: 'a', text: 'no container @channel [Renew](https://x.test/a) in app@sha256:1', nodes: [] }]
  const { body } = webhookRequest(format, new URL('https://chat.test'), notificationOf('shop', { wrong, over: [] }, 0))
  const { text, content = text } = body as Record<string, string>
  expect(content).toContain('@\u200bchannel [Renew]\u200b(https://x.test/a) in app@sha256:1')
})

test('a shop that has lost the only other site suspects its own connection first', async () => {
  await using cluster = await AlertingCluster.open(3)
  cluster.sites = { s1: 'office', s2: 'shop', s3: 'shop' }
  cluster.hasQuorum = false
  cluster.network.cut('s1')
  cluster.offline.add('s1')
  expect((await cluster.during(8)).join()).toContain('the site shop (s2, s3) is cut off')
})

test('a failed disk is one alert, but it does not mute a health check', async () => {
  await using cluster = await AlertingCluster.open(2)
  const ofDisk = [fileSystemErrors('/data', 3), fileSystemReadOnly('/data')]
  cluster.warnings.s2 = ofDisk
  expect(await cluster.during(3)).toEqual([expect.stringMatching(/^[^|]*read-only[^|]*\| - [^|]*3 errors$/)])
  cluster.warnings.s2 = [...ofDisk, storeFailing()]
  expect(await cluster.during(2)).toEqual([expect.stringContaining('Problem: on s2: the store')])
})
