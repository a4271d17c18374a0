import { afterAll, beforeAll, expect, test } from 'bun:test'
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { linesOf } from '../../agent/framework/admin-socket/client.ts'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { run } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

let lab: Lab
let hub: Server
let till: Server
let firstPod: string

beforeAll(async () => {
  lab = await Lab.forTest('evidence')
  hub = await lab.publicServer('hub', 1, { images: [] })
  till = await lab.publicServer('till', 2, { images: ['busybox'] })
  await hub.up()
  await till.start(['--join', await hub.token('--edge')])
  await till.ready()
}, 600_000)
afterAll(() => lab?.close(), 300_000)

const inShop = (words: string[]) => hub.kubectl(['-n', 'shop', ...words])
const logs = (...words: string[]) => hub.skein(['logs', '-n', 'shop', '--data-dir', hub.dataDirectory, ...words])

test("a container's crash and the agent's stops are known after the pod and its edge node have gone", async () => {
  const script = String.raw`printf '\033[31mbad row %d\n' $((8+9)); exit 3`
  await hub.kubectl(['create', 'namespace', 'shop'])
  await inShop([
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
  await inShop(['patch', 'deployment/report', '-p', JSON.stringify({ spec: { replicas: 1, template: { spec } } })])
  const { evidence, operationsLog, audit } = dataDirectoryAt(hub.dataDirectory)
  await until('the hub holds the crash', () => existsSync(evidence))
  const pod = (await inShop(['get', 'pods', '-o', 'name'])).trim()
  firstPod = pod.replace('pod/', '')

  await until('the log is found', async () => (await logs()).stdout.includes('bad row 17'))
  await till.end('SIGKILL')
  expect(await logs()).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('till did not answer') })
  await till.start()
  await until('the kill is known', async () => (await hub.ask('why', 'node/till')).includes('The agent was killed'))
  await till.ready()
  await till.end('SIGTERM')
  await inShop(['delete', pod, '--force'])

  const [ofNode, ...ofPod] = await Promise.all(
    [['node/till'], [pod, '-n', 'shop'], ['deployment/report', '-n', 'shop']].map((words) => hub.ask('why', ...words)),
  )
  expect(ofNode).toMatch(
    /stopped gracefully on .* UTC\.\nThe agent was killed.*started again.*\n.*till could not be asked/,
  )
  for (const why of ofPod) expect(why).toMatch(/crashed on .* on node till, with exit status 3.*\n {2}\| bad row 17\n/)
  // The kill may interrupt a restart of the container, which containerd records as an exit with this status.
  expect(ofPod.join()).not.toContain('status 128')
  expect((await run(['grep', '-rl', 'bad row 17', operationsLog, audit, `${hub.directory}/agent.log`])).stdout).toBe('')
}, 300_000)

test('logs are followed and searched after their pod has gone, but not in a later namespace of the same name', async () => {
  const command = [hub.executable, 'logs', 'deploy/report', '-n', 'shop', '-f', '-o', 'json']
  await using follower = Bun.spawn(hub.host.command([...command, '--data-dir', hub.dataDirectory]), { stderr: 'pipe' })
  const printed = linesOf(follower.stdout)
  async function untilPrinted(pattern: RegExp): Promise<string> {
    const { value = await follower.stderr.text(), done } = await printed.next()
    if (done) throw new Error(`the command has ended without ${pattern}: ${value}`)
    return pattern.test(value) ? value : untilPrinted(pattern)
  }
  await untilPrinted(/till did not answer/)
  await till.start()
  await untilPrinted(new RegExp(`"pod":"(?!${firstPod})report-.*"node":"till"`))

  const removed = join(dataDirectoryAt(till.dataDirectory).worker, 'logs')
  await until('the first pod has left its node', () => !readdirSync(removed).join().includes(firstPod))
  const { stdout } = await logs('deployment/report', '--grep', 'BAD ROW', '--since', '1h')
  expect(stdout).toMatch(new RegExp(`^\\S+Z till ${firstPod}/busybox bad row 17$`, 'm'))

  await hub.kubectl(['delete', 'namespace', 'shop'])
  await hub.kubectl(['create', 'namespace', 'shop'])
  await inShop(['create', 'deployment', 'report', '--replicas=0', '--image=skein.local/busybox:1'])
  expect(await logs()).toMatchObject({ stdout: '', stderr: expect.stringContaining('no logs of any pod') })
  expect(await hub.ask('why', 'deployment/report', '-n', 'shop')).not.toContain('bad row')
  expect(await follower.stderr.text()).toContain('the namespace shop was deleted')
}, 300_000)
