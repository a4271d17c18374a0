import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { copyFileSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'

const limitMs = 900_000
const patienceMs = 300_000
const says = (server: Server, text: string) =>
  until(
    `${server.name} says ${text}`,
    async () => (await server.ask('status').catch(String)).includes(text),
    patienceMs,
  )

describe('a cluster whose office is lost, and restored from a snapshot', () => {
  let lab: Lab
  let office: Server
  let shop: Server
  let till: Server
  let stolen: Server
  let late: Server
  let manual: Server
  const key = () => join(office.directory, 'recovery-key')
  const snapshot = () => join(office.directory, 'saved.snapshot')
  const statusOf = async (server: Server) => JSON.stringify((await server.status().catch(() => undefined)) ?? {})
  const warns = (server: Server, text: string) =>
    until(`${server.name} warns ${text}`, async () => (await statusOf(server)).includes(text), patienceMs)
  const awaited = async () =>
    JSON.parse(await office.ask('node', 'list', '--awaited', '--output', 'json')).map(({ name }: Server) => name)

  beforeAll(async () => {
    lab = await Lab.forTest('rejoin')
    const bare = { images: [] }
    office = await lab.publicServer('office', 1, bare)
    shop = (await lab.siteServer('shop', 2, 'plain', bare)).server
    till = (await lab.siteServer('till', 3, 'plain', bare)).server
    stolen = await lab.publicServer('stolen', 4, bare)
    late = await lab.publicServer('late', 5, bare)
    manual = await lab.publicServer('manual', 6, bare)
    await office.up(['--recovery-key-file', key()])
    await office.ask('node', 'voters', '1')
    await office.kubectl(['create', 'namespace', 'retail'])
    await office.kubectl(['label', 'namespace', 'retail', 'skein.local/autonomy=site'])
    for (const server of [shop, stolen]) await server.up(['--join', await office.token()])
    await till.start(['--join', await office.token('--edge')])
    await till.ready()
    await manual.up(['--join', await office.token()])
    await office.ask('kubeconfig', '--user', 'ann')
    await office.ask('backup', 'save', snapshot())

    await stolen.end('SIGKILL')
    await office.ask('node', 'remove', 'stolen', '--force')
    await late.up(['--join', await office.token()])
    await office.ask('user', 'revoke', 'ann')
    await office.kubectl(['create', 'configmap', 'after-the-snapshot'])
    await until('the shop has it', async () => (await shop.kubectl(['get', 'configmaps'])).includes('after-the'))
    await office.powerOff()
    await until('the shop accepts a change on its branch', () =>
      shop.kubectl(['--context', 'site', '-n', 'retail', 'create', 'configmap', 'prices']).then(Boolean, () => false),
    )
    await office.uninstall('--state')
    await office.ask('backup', 'restore', snapshot(), '--recovery-key-file', key(), '--name', 'office')
    await office.up()
  }, limitMs)

  afterAll(async () => {
    if (process.env.VERBOSE) for (const server of [office, shop, till]) console.log(await server.logTail())
    await lab?.close()
  }, limitMs)

  test(
    'awaits its members, and refuses the node that was removed after the snapshot',
    async () => {
      expect(await awaited()).toEqual(['shop', 'stolen', 'till', 'manual'])
      await stolen.start()
      await warns(office, 'shop is awaited since the restore or recovery: it asks to rejoin, and has a newer state')
      await warns(stolen, 'rejoin-pending')
      const refusal = await office.ask('node', 'admit', 'stolen', '--recovery-key-file', key()).catch(String)
      expect(refusal).toContain('it was removed or quarantined after revision')
      expect(await office.nodeNames()).toEqual(['office'])
      await office.ask('node', 'remove', 'stolen', '--drain')
      await stolen.end('SIGKILL')
    },
    limitMs,
  )

  test(
    'takes a peer and an edge node back with one command, and merges the branch',
    async () => {
      await office.ask('node', 'admit', 'shop', 'till', '--recovery-key-file', key())
      await untilEqual('the members', () => office.nodeNames(), ['office', 'shop', 'till'], patienceMs)
      const merged = async () => (await office.kubectl(['-n', 'retail', 'get', 'configmaps'])).includes('prices')
      await until('the change is merged', merged, patienceMs)
      await says(till, 'its uplink is office')
      await warns(shop, 'newer-state-kept')
      const revoked = async () => JSON.parse(await office.ask('user', 'list', '--output', 'json')).revokedUsers
      await until('the revocation after the snapshot applies again', async () => (await revoked()).length === 1)
      await shop.ready()
      await shop.kubectl(['create', 'configmap', 'after-the-rejoin'])
    },
    limitMs,
  )

  test(
    'the newer state of a returned node is a snapshot that restores',
    async () => {
      const [kept] = /[^\s"]+state\.snapshot/.exec(await statusOf(shop))!
      const spare = await lab.server('spare', { images: [] })
      await spare.ask('backup', 'restore', kept, '--recovery-key-file', key(), '--name', 'spare')
      await spare.up()
      expect(await spare.kubectl(['get', 'configmaps'])).toContain('after-the-snapshot')
      await spare.end('SIGTERM')
    },
    limitMs,
  )

  test(
    'a node that joined after the snapshot rejoins with a token, and another by the manual steps',
    async () => {
      expect(await shop.ask('node', 'rejoin', await office.token()).catch(String)).toContain('has quorum')
      await late.ask('node', 'rejoin', await office.token())
      await until('it has set its state aside', () => existsSync(join(late.dataDirectory, 'view/before')))
      await late.ready()
      await late.kubectl(['get', 'configmap', 'after-the-rejoin'])

      await manual.end('SIGTERM')
      await manual.uninstall('--state', '--discard-unmerged')
      await manual.up(['--join', await office.token()])
      await manual.kubectl(['get', 'configmap', 'after-the-rejoin'])
      expect(await awaited()).toEqual([])
      copyFileSync(shop.kubeconfig, till.kubeconfig)
      await till.kubectl(['wait', '--for=condition=Ready', 'nodes', '--all', '--timeout=120s'])
    },
    limitMs,
  )
})
