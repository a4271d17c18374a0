/** Revocation on three real nodes, two of them behind NAT. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { join } from 'node:path'
import type { Revoked } from '../../agent/feature/access/users/rpc.ts'
import { openStream } from '../kubectl/open-stream.ts'
import { ClusterOfThree } from '../lab/cluster-of-three.ts'
import { output } from '../lab/command.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'

setDefaultTimeout(300_000)

let cluster: ClusterOfThree
let s1: Server

beforeAll(async () => {
  cluster = await ClusterOfThree.open('users', { images: ['busybox'] })
  s1 = cluster.servers[0]!
  await s1.kubectl(['create', 'deployment', 'till', '--image=skein.local/busybox:1', '--', 'sleep', '100000'])
  await s1.kubectl(['rollout', 'status', 'deployment/till'])
})
afterAll(() => cluster?.close())

async function kubectlOf(user: string): Promise<string[]> {
  const path = join(s1.directory, crypto.randomUUID())
  await Bun.write(path, await s1.ask('kubeconfig', '--user', user, '--group', 'system:masters'))
  return ['kubectl', '--kubeconfig', path]
}

const accessOf = (kubectl: string[]) =>
  Promise.all(
    cluster.servers.map(async ({ host }) => (await host.run([...kubectl, 'get', '--raw=/api'])).exitCode === 0),
  )

const revoke = async (server: Server, name: string): Promise<Revoked> =>
  JSON.parse(await server.ask('user', 'revoke', name, '--output', 'json'))

test.each([0, 1, 2])("a revocation on node %i ends the user's exec on all nodes", async (index) => {
  const kubectl = await kubectlOf(`user-${index}`)
  const exec = [...kubectl, 'exec', '-i', 'deployment/till', '--', 'sh', '-c', 'echo open; cat']
  const execs = await Promise.all(cluster.servers.map(({ host }) => openStream(host.command(exec))))
  const startMs = performance.now()
  const ended = execs.map(({ exited }) => exited.then(() => Math.round(performance.now() - startMs)))
  await revoke(cluster.servers[index]!, `user-${index}`)
  console.log(`from the start of the command to the exit of kubectl, in ms: ${await Promise.all(ended)}`)
  expect(await accessOf(kubectl)).toEqual([false, false, false])
})

test('a signed request is recorded with its requester, and a revoked admin gets a new kubeconfig', async () => {
  const key = ['-newkey', 'rsa:2048', '-nodes', '-keyout', join(s1.directory, 'key')]
  const request = btoa(await output(['openssl', 'req', '-new', ...key, '-subj', '/CN=spare']))
  const spec = { request, signerName: 'kubernetes.io/kube-apiserver-client', usages: ['client auth'] }
  const type = { apiVersion: 'certificates.k8s.io/v1', kind: 'CertificateSigningRequest' }
  await s1.kubectl(['create', '-f', '-'], { stdin: JSON.stringify({ ...type, metadata: { name: 'spare' }, spec }) })
  await s1.kubectl(['certificate', 'approve', 'spare'])
  await until('it is recorded', async () => (await s1.ask('user', 'list')).includes('spare'))
  expect(await s1.ask('user', 'revoke', 'admin')).toMatch(/\(spare\) +requested by the user/)
  const fresh = await kubectlOf('admin')
  await untilEqual('access', () => accessOf(fresh), [true, true, true])
  expect(await accessOf(['kubectl', '--kubeconfig', s1.kubeconfig])).toEqual([false, false, false])
})

test('a cut-off node revokes locally, and the others follow when it returns', async () => {
  const kubectl = await kubectlOf('ann')
  const s3 = cluster.servers[2]!
  await cluster.cutOff(s3)
  const { isCommitted, unconfirmedNodes } = await revoke(s3, 'ann')
  expect([isCommitted, unconfirmedNodes.sort()]).toEqual([false, ['s1', 's2']])
  expect(await accessOf(kubectl)).toEqual([true, true, false])
  await cluster.plugIn(s3)
  await untilEqual('access', () => accessOf(kubectl), [false, false, false])
})
