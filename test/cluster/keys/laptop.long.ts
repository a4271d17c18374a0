/** Users, a lockout and a recovery, all from an unprivileged laptop behind NAT. The stolen server stays online. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { join } from 'node:path'
import { parse } from 'yaml'
import { parseRecoveryKey } from '../../../mesh/identity/recovery-key.ts'
import { Lab } from '../../lab/lab.ts'
import { builtClient, Laptop } from '../../lab/laptop.ts'
import type { Server } from '../../lab/server.ts'
import { until } from '../../lab/until.ts'
import { keyringOf, keyStatus } from './key-lab.ts'

setDefaultTimeout(400_000)

let lab: Lab
let laptop: Laptop
let program: string
let since: string
const servers: Server[] = []

const commandOf = (line: string, user = 'alice') =>
  laptop.asUser(`KUBECONFIG=${user}.kubeconfig`, program, ...line.split(' '))
const home = (name: string) => Bun.file(join(laptop.directory, 'run/home', name))
const refusal = (line: string, user?: string) => skein(line, user).then(() => 'it succeeded', String)

async function skein(line: string, user?: string): Promise<string> {
  const { exitCode, stdout, stderr } = await laptop.run(commandOf(line, user))
  if (exitCode !== 0) throw new Error(`skein ${line}: ${stderr}`)
  return stdout
}

async function save(user: string, text: string): Promise<void> {
  const file = join(laptop.directory, `${user}.kubeconfig`)
  await Bun.write(file, text)
  await laptop.giveToUser(file)
}

async function trustOf(user: string): Promise<{ hasCurrentCa: boolean; nodes?: string[] }> {
  const { clusters, extensions } = parse(await home(`${user}.kubeconfig`).text())
  const { authority } = await keyringOf(servers[1]!)
  return {
    hasCurrentCa: atob(clusters[0].cluster['certificate-authority-data']) === authority.certificatePem,
    nodes: extensions?.[0].extension.directory.nodes.map(({ name }: { name: string }) => name).sort(),
  }
}

beforeAll(async () => {
  lab = await Lab.forTest('keylap')
  await lab.rendezvous('meet', 10, 49737)
  for (const number of [1, 2, 3]) {
    const flags = `--rendezvous 51.10.0.10:49737 --dht none --listen 127.0.0.1:6443 51.10.0.${number}:6443`.split(' ')
    servers.push(await lab.publicServer(`s${number}`, number, { flags, images: [] }))
  }
  const [first, ...others] = servers as [Server, ...Server[]]
  await first.up()
  await Promise.all(others.map(async (server) => server.up(['--join', await first.token()])))
  const { host } = await (await lab.segment()).site('laptop', 5, 'random')
  laptop = await Laptop.open(host, join(first.directory, 'laptop'), '192.168.5.1')
  program = await laptop.giveToUser(builtClient)
  since = new Date().toISOString()
  const file = join(laptop.directory, 'alice.kubeconfig')
  await first.ask('user', 'add', 'alice', '--role', 'cluster-admin', '--out', file)
  await laptop.giveToUser(file)
})
afterAll(async () => {
  await laptop?.close()
  await lab?.close()
})

test('a colleague gets one role in one namespace', async () => {
  expect(await refusal('user add bob --role editor')).toContain('there is no role')
  expect(await refusal('user add bob -n shop')).toContain('there is no namespace')
  await skein('user add bob --role edit -n default')
  const listAsBob = (namespace: string) => servers[0]!.kubectl(['get', 'pods', '--as=bob', '-n', namespace])
  await listAsBob('default')
  expect(await listAsBob('kube-system').catch(String)).toContain('Forbidden')
  expect(await refusal('user add eve', 'bob')).toContain('bob')
  expect(await skein('kubeconfig --user carol')).toContain('skein-connect')
})

test('administrators cannot cut themselves off', async () => {
  const { profiles } = JSON.parse(await skein('connect list -o json'))
  const { id } = profiles.find(({ user }: { user: string }) => user === 'alice')
  for (const line of ['user revoke alice', `connect remove ${id} --node s3`])
    expect(await refusal(line)).toContain('your own access')
  await save('direct', await skein('kubeconfig --server 51.10.0.2'))
  expect(await skein('kubeconfig', 'direct')).toContain('https://51.10.0.2:6443')
  expect(await refusal('node remove s2 --node s3', 'direct')).toContain('through s2')
})

test('routine commands work', async () => {
  expect(await skein('lock status --node s3')).toContain('not encrypted')
  expect(await refusal('lock test')).toContain('--node')
  for (const line of ['token add', 'oidc status', 'secrets encrypt', 'keys rotate']) await skein(line)
  expect(await skein('keys retire')).toContain('complete')
})

test('a lockout keeps the administrator in, but not the copy of her file on the stolen server', async () => {
  await save('copy', await home('alice.kubeconfig').text())
  await skein(`keys rotate --stolen s1 --since ${since} --retire-after 5s --recovery-key-file key`)
  expect(await trustOf('alice')).toEqual({ hasCurrentCa: true, nodes: ['s2', 's3'] })
  expect((await keyringOf(servers[1]!)).recoveryPublicKey).toBe(parseRecoveryKey(await home('key').text()).publicKey)
  const { certificates } = JSON.parse(await skein('user list -o json'))
  const states = certificates.flatMap(({ name, state }: Record<string, string>) => (name === 'alice' ? state : []))
  expect(states).toEqual(['revoked', 'revoked', 'active'])
  expect(await refusal('node list', 'copy')).toContain('cannot connect')
  expect(await skein('audit --user alice -o json')).toContain('keys-rotate')
})

test('a killed lockout leaves a working file, and user renew drops the old CA', async () => {
  const number = async () => (await keyStatus(servers[1]!)).rotation!.number
  const before = await number()
  const child = laptop.spawn(commandOf(`keys rotate --exposed --since ${since} --retire-after 0s`))
  await until('the lockout has begun', async () => (await number()) > before)
  child.kill('SIGKILL')
  await skein('user renew')
  expect(await trustOf('alice')).toEqual({ hasCurrentCa: true, nodes: ['s2', 's3'] })
})

test('a lockout works with an ordinary kubeconfig', async () => {
  await save('direct', await skein('kubeconfig --server 51.10.0.2'))
  await skein(`keys rotate --exposed --since ${since} --retire-after 0s`, 'direct')
  expect(await trustOf('direct')).toEqual({ hasCurrentCa: true })
  await skein('keys admit alice', 'direct')
})

test('a cluster without quorum is recovered, and its former member is admitted', async () => {
  const { cluster, quorum } = (await servers[1]!.status())!
  const lost = servers.find(({ name }) => name === quorum!.leader)!
  const node = lost.name === 's2' ? 's3' : 's2'
  await lost.end('SIGKILL')
  const recover = `recover --from-this-node --node ${node} --cluster-name ${cluster}`
  await until('the recovery is ordered', async () => (await refusal(recover)) === 'it succeeded')
  await skein(`node restart ${node}`)
  await lost.start()
  await skein(`node admit ${lost.name} --node ${node} --recovery-key-file key`)
  // It was the only voter, so it refuses. Only a direct connection can get that response.
  await lost.ready()
  const token = await servers.find(({ name }) => name === node)!.token()
  expect(await refusal(`node rejoin ${token} --node ${lost.name}`)).toContain('has quorum')
})
