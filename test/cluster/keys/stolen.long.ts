/** After `--stolen`, nothing in a copy of the removed node's data directory gives access. The tests build on each other. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { createPrivateKey } from 'node:crypto'
import { readdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { decodeJwt, SignJWT } from 'jose'
import { issueCertificate } from '../../../mesh/identity/certificate.ts'
import { openStream } from '../../kubectl/open-stream.ts'
import { ClusterOfThree } from '../../lab/cluster-of-three.ts'
import { output } from '../../lab/command.ts'
import type { Server } from '../../lab/server.ts'
import { until, untilEqual } from '../../lab/until.ts'
import { keyringOf, keyringPath, keyStatus, podFile, saveCa, secretValue, startPod, statusOf } from './key-lab.ts'

setDefaultTimeout(600_000)

let cluster: ClusterOfThree
let [s1, s2, stolen, away, spare] = [] as unknown as [Server, Server, Server, Server, Server]
let [ca, joinToken, oldSnapshot, recoveryKey] = ['', '', '', '']

async function takeSnapshot(): Promise<string> {
  await s1.ask('backup', 'take')
  const folder = join(s1.dataDirectory, 'snapshots')
  const names = readdirSync(folder).filter((name) => name.endsWith('.snapshot'))
  const newest = names.sort((a, b) => a.slice(15).localeCompare(b.slice(15))).at(-1)!
  await Bun.write(join(s1.directory, newest), Bun.file(join(folder, newest)))
  return join(s1.directory, newest)
}

/** kubectl commands with a token and with a certificate that the copied keys have just signed. */
async function clientsFromCopy(): Promise<string[][]> {
  const { authority, serviceAccountKeys } = await keyringOf(stolen)
  const { id, privateKeyPem } = serviceAccountKeys[0]!
  const token = await new SignJWT(decodeJwt(await podFile(s1, 'token')))
    .setProtectedHeader({ alg: 'ES256', kid: id })
    .sign(createPrivateKey(privateKeyPem))
  const subject = { commonName: 'admin', organizations: ['system:masters'] }
  const made = await issueCertificate(authority, {
    ...subject,
    uses: ['client'],
    nowMs: Date.now(),
    lifetimeMs: 3600_000,
  })
  const file = join(s1.directory, crypto.randomUUID())
  await Bun.write(file, `${made.certificatePem}\n${made.keyPem}`)
  const kubectl = [
    'kubectl',
    '--kubeconfig=/dev/null',
    '--server=https://127.0.0.1:6443',
    `--certificate-authority=${ca}`,
  ]
  return [
    [...kubectl, `--token=${token}`],
    [...kubectl, `--client-certificate=${file}`, `--client-key=${file}`],
  ]
}

const errorsOf = (clients: string[][]) =>
  Promise.all(
    [s1, s2].flatMap(({ host }) =>
      clients.map(async (client) => (await host.run([...client, 'get', '--raw=/api'])).stderr),
    ),
  )

beforeAll(async () => {
  cluster = await ClusterOfThree.open('stolen', { images: ['busybox'] })
  ;[s1, s2, stolen] = cluster.servers as [Server, Server, Server]
  ;[away, spare] = [await cluster.addSite('away', 4), await cluster.addSite('spare', 5)]
  joinToken = await stolen.token('--uses', '5')
  await away.up(['--join', joinToken])
  await away.end('SIGTERM')
  await startPod(s1)
  await s1.kubectl(['create', 'clusterrolebinding', 'pod', '--clusterrole=view', '--serviceaccount=default:default'])
  await s1.kubectl(['create', 'secret', 'generic', 'before', '--from-literal=word=old'])
  ;[ca, oldSnapshot, recoveryKey] = [await saveCa(s1), await takeSnapshot(), join(s1.directory, 'recovery.key')]
  await stolen.powerOff()
  renameSync(stolen.dataDirectory, `${stolen.dataDirectory}.original`)
  await output(['cp', '-a', `${stolen.dataDirectory}.original`, stolen.dataDirectory])
  await until('a leader', () => s1.kubectl(['get', 'secrets']).then(Boolean, () => false))
})
afterAll(() => cluster?.close())

test('tokens and certificates from the copy stop working, and so do their open watches', async () => {
  const clients = await clientsFromCopy()
  expect(await errorsOf(clients)).toEqual(['', '', '', ''])
  const watch = ['get', '--raw=/api/v1/pods?watch=1']
  const watches = await Promise.all(clients.map((client) => openStream(s1.host.command([...client, ...watch]))))
  const startMs = performance.now()
  const report = await s2.ask('keys', 'rotate', '--stolen', 's3', '--since', 'now', '--recovery-key-file', recoveryKey)
  await Promise.all(watches.map(({ exited }) => exited))
  console.log(`${report}\nlocked out after ${Math.round((performance.now() - startMs) / 1000)} s`)
  for (const error of await errorsOf([...clients, ...(await clientsFromCopy())])) expect(error).toContain('logged in')
  expect(await statusOf(s1, ca, await podFile(s1, 'token'))).toBe('200')
  expect(await s1.kubectl(['get', 'pod', 's1', '-o', 'jsonpath={..restartCount}'])).toBe('0')
  expect(report).toContain('default/before')
  await s1.kubectl(['create', 'secret', 'generic', 'after', '--from-literal=word=new'])
})

test('the copy gets the notice of its removal but no session, and its join token is refused', async () => {
  const log = join(stolen.directory, 'agent.log')
  rmSync(log)
  await stolen.start()
  await spare.start(['--join', joinToken])
  expect(await spare.ended()).not.toBe(0)
  expect(await spare.logTail()).toContain('the token was revoked')
  await until('the copy has the notice', async () => (await stolen.status().catch(() => undefined))?.isRemoved === true)
  // It goes on dialling. A graceful stop logs the end of each session.
  await Bun.sleep(20_000)
  await stolen.end('SIGTERM')
  expect(await Bun.file(log).text()).not.toContain('a session ended')
  expect((await keyringOf(stolen)).format).toBe(1)
  await stolen.powerOff()
})

test('a node that was away gets the keys when it is admitted', async () => {
  expect((await keyStatus(s1)).nodes).toContainEqual({ name: 'away', state: 'quarantined', reason: 'unreachable' })
  await away.start()
  await away.ready()
  expect((await keyringOf(away)).format).toBe(1)
  await s1.ask('keys', 'admit', 'away')
  await untilEqual('the new Secret', () => secretValue(away, 'after', 'word').catch(String), 'new')
})

test('the copy opens no new snapshot, and both old and new snapshots restore', async () => {
  const snapshot = await takeSnapshot()
  const restore = (file: string, key: string, into = join(spare.directory, crypto.randomUUID().slice(0, 4))) =>
    spare.skein(['backup', 'restore', file, '--recovery-key-file', key, '--name', 'spare', '--data-dir', into])
  expect((await restore(snapshot, keyringPath(stolen))).stderr).toContain('after a key rotation')
  expect(await restore(oldSnapshot, keyringPath(s1))).toMatchObject({ exitCode: 0 })
  for (const server of [s1, s2, away]) await server.powerOff()
  expect(await restore(snapshot, recoveryKey, spare.dataDirectory)).toMatchObject({ exitCode: 0 })
  await spare.up()
  await spare.ask('keys', 'rotate')
  expect([await secretValue(spare, 'before', 'word'), await secretValue(spare, 'after', 'word')]).toEqual([
    'old',
    'new',
  ])
})
