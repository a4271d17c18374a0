import { afterAll, beforeAll, expect, test } from 'bun:test'
import { existsSync } from 'node:fs'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { run } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

let lab: Lab
let hub: Server
let till: Server

beforeAll(async () => {
  lab = await Lab.forTest('evidence')
  hub = await lab.publicServer('hub', 1, { images: [] })
  till = await lab.publicServer('till', 2, { images: ['busybox'] })
  await hub.up()
  await till.start(['--join', await hub.token('--edge')])
  await till.ready()
}, 600_000)
afterAll(() => lab?.close(), 300_000)

test("a container's crash and the agent's stops are known after the pod and its edge node have gone", async () => {
  const script = String.raw`printf '\033[31mbad row %d\n' $((8+9)); exit 3`
  await hub.kubectl([
    'create',
    'deployment',
    'report',
    '--replicas=0',
    '--image=skein.local/busybox:1',
    '--',
    'sh',
    '-c',
    script,
  ])
  const spec = { nodeSelector: { 'skein.local/edge': 'true' }, tolerations: [{ operator: 'Exists' }] }
  await hub.kubectl(['patch', 'deployment/report', '-p', JSON.stringify({ spec: { replicas: 1, template: { spec } } })])
  const { evidence, operationsLog, audit } = dataDirectoryAt(hub.dataDirectory)
  await until('the hub holds the crash', () => existsSync(evidence))
  const pod = (await hub.kubectl(['get', 'pods', '-o', 'name'])).trim()

  await till.end('SIGKILL')
  await till.start()
  await until('the kill is known', async () => (await hub.ask('why', 'node/till')).includes('The agent was killed'))
  await till.ready()
  await till.end('SIGTERM')
  await hub.kubectl(['delete', pod, '--force'])

  const [ofNode, ...ofPod] = await Promise.all(
    ['node/till', pod, 'deployment/report'].map((object) => hub.ask('why', object)),
  )
  expect(ofNode).toMatch(
    /stopped gracefully on .* UTC\.\nThe agent was killed.*started again.*\n.*till could not be asked/,
  )
  for (const why of ofPod) expect(why).toMatch(/crashed on .* on node till, with exit status 3.*\n {2}\| bad row 17\n/)
  expect((await run(['grep', '-rl', 'bad row 17', operationsLog, audit, `${hub.directory}/agent.log`])).stdout).toBe('')
}, 300_000)
