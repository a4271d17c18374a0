import { expect, test } from 'bun:test'
import { AlertingCluster, warningOf } from './test/alerting-cluster.ts'

async function idleCluster(): Promise<AlertingCluster> {
  const cluster = await AlertingCluster.open(5)
  await cluster.during(1)
  expect(cluster.takeCalls().filter((call) => !call.includes('s1'))).toEqual([])
  return cluster
}

test('nodes call each other only when a warning appears or clears', async () => {
  await using cluster = await idleCluster()
  await cluster.during(10)
  expect(cluster.takeCalls()).toEqual([])
  cluster.warnings.s4 = [warningOf('full', '900 MB are free')]
  await cluster.during(0.5)
  expect(cluster.takeCalls()).toEqual(['s4 s1 notify-changed', 's1 s4 notify-report'])
  expect(await cluster.during(0.75)).toEqual(['ops by s1: Problem: on s4: 900 MB are free'])
  cluster.takeCalls()
  cluster.warnings.s4 = [warningOf('full', '899 MB are free')]
  await cluster.during(10)
  expect(cluster.takeCalls()).toEqual([])
  cluster.warnings.s4 = []
  expect(await cluster.during(1.25)).toEqual(['ops by s1: Resolved: on s4: 900 MB are free'])
})

test('when the coordinator is down, the next node alerts that, and the others call only that node', async () => {
  await using cluster = await idleCluster()
  cluster.network.cut('s1')
  cluster.barred.add('s1')
  expect(await cluster.during(1.25)).toEqual([expect.stringMatching(/^ops by s2: Problem: s1 is down[^|]*$/)])
  expect(cluster.takeCalls().filter((call) => /^s[345] s[345]/.test(call))).toEqual([])
})

test('the time until the leader records a node as gone counts towards the delay of its alert', async () => {
  await using cluster = await idleCluster()
  cluster.network.cut('s5')
  cluster.barred.add('s5')
  cluster.gone = ['s5']
  expect(await cluster.during(0.5)).toEqual([])
  expect(await cluster.during(0.25)).toEqual([expect.stringContaining('s5 is down')])
})

test('without a leader the coordinator polls, and only the coordinator', async () => {
  await using cluster = await idleCluster()
  cluster.hasQuorum = false
  await cluster.during(0.5)
  cluster.takeCalls()
  await cluster.during(0.25)
  expect(cluster.takeCalls()).toEqual(['s2', 's3', 's4', 's5'].map((name) => `s1 ${name} notify-report`))
})

test('nobody dials a node that the leader has recorded as gone', async () => {
  await using cluster = await idleCluster()
  cluster.network.cut('s1')
  cluster.nodes.delete('s1')
  cluster.gone = ['s1']
  await cluster.during(2)
  cluster.takeCalls()
  await cluster.during(5)
  expect(cluster.takeCalls()).toEqual([])
})

test('a receiver that stays unreachable is tried from a few nodes at a time, and from each node in turn', async () => {
  await using cluster = await AlertingCluster.open(8)
  await cluster.webhook.stop(true)
  cluster.warnings.s1 = [warningOf('full', '900 MB are free')]
  const sendsDuring = async (minutes: number) => {
    await cluster.during(minutes)
    return cluster.takeCalls().filter((call) => call.endsWith('notify-send'))
  }
  expect(new Set(await sendsDuring(1.25)).size).toBe(7)
  await sendsDuring(20)
  const later = await sendsDuring(40)
  expect(later).toHaveLength(8)
  expect(new Set(later).size).toBe(7)
})

test("a neighbour's sighting is announced once, and decides the alert's remedy", async () => {
  await using cluster = await idleCluster()
  cluster.network.cut('s5')
  cluster.barred.add('s5')
  cluster.sightings = [{ node: 's5', by: 's4', sign: 'guard' }]
  expect(await cluster.during(5)).toEqual([
    expect.stringMatching(/the agent on s5 is not responding.*Do not power-cycle/),
  ])
  expect(cluster.takeCalls().filter((call) => call === 's4 s1 notify-changed')).toHaveLength(1)
})
