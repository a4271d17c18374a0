import { afterAll, expect, test } from 'bun:test'
import { Lab } from '../lab/lab.ts'
import { until } from '../lab/until.ts'
import { deployWebDaemon } from '../lab/web-daemon.ts'

const lab = await Lab.forTest('noworker')
afterAll(() => lab.close(), 120_000)

test('a node without a worker gets no pod, hands its leadership over, and fails no health check of the others', async () => {
  const flags = ['--dht', 'none']
  const first = await lab.publicServer('s1', 1, { images: [], flags: [...flags, '--disable-worker'] })
  await first.up()
  const workers = [await lab.publicServer('s2', 2, { flags }), await lab.publicServer('s3', 3, { flags })]
  for (const server of workers) await server.up(['--join', await first.token()])
  await deployWebDaemon(first)
  const placed = await first.kubectl(['get', 'pods', '-o', 'jsonpath={.items[*].spec.nodeName}'])
  expect(placed.split(' ').sort()).toEqual(['s2', 's3'])
  expect(await first.kubectl(['exec', 'daemonset/web', '--', 'echo', 'reached'])).toContain('reached')
  await until('a worker leads', async () => /s[23]/.test((await first.status())?.quorum?.leader ?? ''))
  // Health checks report only failures that last.
  await Bun.sleep(120_000)
  for (const server of [first, ...workers]) expect((await server.status())?.failures).toEqual([])
  expect(await workers[0]!.ask('health')).toContain('3/3 nodes up')

  await workers[0]!.end('SIGTERM')
  await workers[0]!.start(['--disable-worker'])
  expect(await workers[0]!.ended()).not.toBe(0)
  expect(await workers[0]!.logTail()).toContain('may still have pods')
}, 600_000)
