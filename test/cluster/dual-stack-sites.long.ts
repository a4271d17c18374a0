import { afterAll, beforeAll, expect, test } from 'bun:test'
import { join } from 'node:path'
import { Host } from '../lab/host.ts'
import { FamilyPods, transportOf } from '../lab/ip-families.ts'
import { Lab } from '../lab/lab.ts'
import { MainJob, mainJob, mainJobOutage } from '../lab/main-job.ts'
import { startAnew, wipe } from '../lab/pod-paths.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'

let job: MainJob
let pods: FamilyPods
const server = (number: number): Server => job.servers[number - 1]!

beforeAll(async () => {
  job = new MainJob(await Lab.forTest('dualnat'))
  await job.openHosts()
  for (const step of mainJob.slice(0, -mainJobOutage.length)) await step.run(job)
}, 600_000)

afterAll(async () => {
  await job.close()
  await job.lab.close()
}, 300_000)

test('three servers, two behind NAT, become dual stack while people chat', async () => {
  for (const client of job.clients) client.events.length = 0
  await server(2).ask('ipv6', 'enable')
  pods = await FamilyPods.deploy(server(1), 'web')
  for (const family of ['IPv4', 'IPv6'] as const) await pods.untilAllReach(job.servers, family)
  for (const client of job.clients) {
    for (const { name } of job.clients) {
      const numbers = () =>
        client.lines.flatMap((line) => line.split(`${name} says `)[1] ?? []).map((text) => Number.parseInt(text, 10))
      await client.heard(() => numbers().length >= 20)
      expect(numbers()).toEqual(numbers().map((_, index) => numbers()[0]! + index))
    }
    expect(client.closes).toBe(0)
  }
  await job.close()
}, 600_000)

test('the tunnel carries both families', async () => {
  await untilEqual('the transport', () => transportOf(server(2), server(3)), 'tunnel')
  for (const family of ['IPv4', 'IPv6'] as const) await pods.untilAllReach([server(2), server(3)], family)
}, 600_000)

test.each([1400, 1280])(
  'IPv6 passes an uplink with an MTU of %d',
  async (mtu) => {
    await Host.find(`${server(2).host.name}-nat`)!.output(['ip', 'link', 'set', 'wan', 'mtu', `${mtu}`])
    await until('the route has the MTU', async () => {
      await pods.untilReaches(server(1), server(2), 'IPv6')
      return (await server(2).host.output(['ip', '-6', 'route'])).includes(`mtu lock ${Math.max(1280, mtu - 74)}`)
    })
    await pods.untilAllReach([server(1), server(2)], 'IPv6')
  },
  600_000,
)

test('IPv6 takes the link where UDP is blocked, also after the agent was killed', async () => {
  await (await job.lab.segment()).blockUdp(Host.find(`${server(3).host.name}-nat`)!)
  await server(3).end('SIGKILL')
  await server(3).up()
  await untilEqual('the transport', () => transportOf(server(3), server(1)), 'link')
  await pods.untilAllReach([server(1), server(3)], 'IPv6')
}, 600_000)

test('a restored cluster is still dual stack, and so is a node that joins it', async () => {
  const snapshot = join(server(1).directory, 'snapshot')
  await server(1).ask('backup', 'save', snapshot, '--plain')
  await Promise.all(job.servers.map(wipe))
  await server(1).ask('backup', 'restore', snapshot, '--name', server(1).name)
  await startAnew(server(1))
  await startAnew(server(2), '--join', await server(1).token())
  // The node's number depends on which numbers are reserved for former members.
  expect((await server(2).status())?.podCidrs?.join()).toMatch(/^10\.42\.(\d)\.0\/24,fd10:42:0:\1::\/64$/)
}, 600_000)
