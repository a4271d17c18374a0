/** Support bundles of a mixed cluster: the founder runs the last release. */

import { afterAll, beforeAll, expect, test } from 'bun:test'
import { appendFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { output } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import { manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

const old = await releaseExecutable()
const places = ['secret', 'webhook', 'env', 'arg', 'command', 'proxy', 'registry', 'mirror'] as const
const markers = Object.fromEntries(places.map((place) => [place, `m4rker${place}7Q`]))
const secrets = Object.values(markers)
const encodings = (text: string) => [text, btoa(text), btoa(`u:${text}`), Buffer.from(text).toString('hex')]
const logOf = ({ directory }: Server) => join(directory, 'agent.log')
let lab: Lab
let founder: Server
let office: Server
let shop: Server

beforeAll(async () => {
  lab = await Lab.forTest('support')
  const equipment = { flags: ['--dht', 'none'], images: [] }
  founder = await lab.publicServer('founder', 1, { ...equipment, executable: old })
  office = await lab.publicServer('office', 2, equipment)
  shop = (await lab.siteServer('shop', 3, 'plain', { ...equipment, images: ['busybox'] })).server
  await founder.up()
  const token = await founder.token('--uses', '3')
  for (const server of [office, shop]) {
    server.env = { HTTPS_PROXY: `http://user:${markers.proxy}@127.0.0.1:9` }
    const mirror = `[host."http://user:${markers.mirror}@127.0.0.1:9"]\n`
    await Bun.write(join(server.dataDirectory, 'worker/certs.d/registry.test/hosts.toml'), mirror)
    await server.start(['--join', token])
  }
  await Promise.all([office.ready(), shop.ready()])
  await office.writeKubeconfig()
  await until('three voters', async () => (await shop.status())?.quorum?.voters.length === 3)
  await plantMarkers()
  const { clusterSeed } = await Bun.file(join(office.dataDirectory, 'identity/keyring.json')).json()
  secrets.push(token, clusterSeed, (await office.kubectl(['create', 'token', 'default'])).trim())
  // The agent logs none of these. The lines stand for a bug that does.
  const leaks = secrets.flatMap(encodings).map((text) => `leaked ${text}\n`)
  for (const server of [office, shop]) await appendFile(logOf(server), leaks.join(''))
}, 400_000)
afterAll(() => lab?.close(), 300_000)

async function plantMarkers(): Promise<void> {
  const create = (line: string) => office.kubectl(['create', 'secret', ...line.split(' ')])
  await create(`generic plain --from-literal=key=${markers.secret}`)
  await create(
    `docker-registry pull --docker-server=registry.test --docker-username=u --docker-password=${markers.registry}`,
  )
  await office.ask('notify', 'add', 'chat', '--webhook', `http://127.0.0.1:9/hooks/${markers.webhook}`)
  await office.skein(['notify', 'test', 'chat', '--data-dir', office.dataDirectory])
  const containers = {
    crashing: {
      command: [`/${markers.command}`],
      args: [`--key=${markers.arg}`],
      env: [{ name: 'A', value: markers.env }],
    },
    pulling: { image: 'registry.test/app:1' },
  }
  const pods = Object.entries(containers).map(([name, container]) => {
    const pod = scriptPod(name, 'true', { mounts: [], nodeName: 'shop', imagePullSecrets: [{ name: 'pull' }] })
    Object.assign(pod.spec!.containers![0]!, container)
    return pod
  })
  await office.kubectl(['apply', '-f', '-'], { stdin: manifest(...pods) })
  await until('both pods have failed, and an event quotes the command', async () => {
    const events = await office.kubectl(['get', 'events'])
    return events.includes(markers.command!) && /failed to pull/i.test(events)
  })
}

/** The proxy's password is only in the agent's environment. Without the agent, it is recognized only inside a URL. */
async function logWithoutProxy(): Promise<string> {
  const file = `${logOf(shop)}.copy`
  const lines = (await Bun.file(logOf(shop)).text()).split('\n')
  const planted = encodings(markers.proxy!).map((text) => `leaked ${text}`)
  await Bun.write(file, [...lines.filter((line) => !planted.includes(line)), shop.env.HTTPS_PROXY].join('\n'))
  return file
}

/** Creates a bundle, and checks that it contains no secret. */
async function bundle(server: Server, ...flags: string[]) {
  const file = join(server.directory, `${crypto.randomUUID()}.tar.gz`)
  const summary = JSON.parse(await server.ask('support-bundle', '--out', file, '--output', 'json', ...flags))
  const all = await output(['zcat', file])
  expect(['m4rker', ...secrets.flatMap(encodings)].filter((text) => all.includes(text))).toEqual([])
  expect((await stat(file)).mode & 0o777).toBe(0o600)
  return {
    states: summary.nodes.map(({ node, state }: Record<string, string>) => `${node} ${state}`),
    read: (path: string) => output(['tar', '-xzOf', file, '--wildcards', `*/${path}`]),
  }
}

// First, because the markers are only in the Raft log until an agent collects a report.
test('works while the local agent hangs', async () => {
  process.kill(shop.pid!, 'SIGSTOP')
  const { states, read } = await bundle(shop, '--log-file', await logWithoutProxy()).finally(() =>
    process.kill(shop.pid!, 'SIGCONT'),
  )
  expect(states).toEqual(['founder failed', 'office failed', 'shop collected'])
  expect(await read('shop/agent.log')).toContain('leaked [redacted]')
}, 200_000)

test('collects from every node, without any of the markers', async () => {
  await until(
    'the paused node responds again',
    async () => (await bundle(office, '--node', 'shop')).states.join() === 'shop collected',
  )
  const { states, read } = await bundle(office)
  expect(states).toEqual(['founder collected', 'office collected', 'shop collected'])
  expect(JSON.parse(await read('shop/status.json')).node).toBe('shop')
  expect(await read('shop/agent.log')).toContain('leaked [redacted]')
  expect(await read('shop/containerd.log')).toContain('[redacted]')
  expect(await read('shop/network.txt')).toContain('192.168.3.2')
  expect(await read('shop/nftables.txt')).toContain('chain')
  expect(await read('shop/versions.json')).toContain('containerd')
  expect(await read('cluster/events.json')).toContain('[redacted]')
}, 200_000)

test('the new executable collects from the agent of the last release', async () => {
  const file = join(founder.directory, 'bundle.tar.gz')
  const command = [office.executable, 'support-bundle', '--data-dir', founder.dataDirectory, '--out', file]
  expect(await output(founder.host.command(command), { env: founder.ownEnvironment })).toMatch(/founder +collected/)
  expect(await output(['tar', '-tzf', file])).toContain('founder/agent.log')
}, 200_000)

test('works without quorum, and names the offline nodes', async () => {
  await Promise.all([founder.end('SIGKILL'), shop.end('SIGKILL')])
  await until('quorum and links are lost', async () => {
    const status = await office.status()
    return status?.quorum?.hasQuorum === false && (status.links ?? []).every(({ state }) => state !== 'connected')
  })
  expect((await bundle(office)).states).toEqual(['founder offline', 'office collected', 'shop offline'])
}, 200_000)

test('works after the local agent was killed', async () => {
  const { states, read } = await bundle(shop, '--log-file', await logWithoutProxy())
  expect(states).toEqual(['founder failed', 'office failed', 'shop collected'])
  expect(await read('shop/agent.log')).toContain('leaked [redacted]')
  expect(await read('cluster/pods.json')).toContain('crashing')
  await expect(read('shop/containerd.log')).rejects.toThrow('Not found in archive')
}, 200_000)
