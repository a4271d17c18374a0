import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdtempSync, readdirSync, readlinkSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MemoryLinkNetwork } from '../../../../mesh/link/test/memory-links.ts'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { openTunnels } from '../../../../mesh/tunnel/open-tunnels.ts'
import type { Tunnels } from '../../../../mesh/tunnel/tunnels.ts'
import { AuditFiles } from './audit-files.ts'
import { clusterEvents, serveEvents } from './cluster-events.ts'
import type { EventQuery } from './event-query.ts'

const members = ['a', 'b', 'c'].map((key) => ({ key, name: `node-${key}` }))
let directory: string
let files: AuditFiles[]
let tunnels: Tunnels[]

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skein-audit-'))
  const network = new MemoryLinkNetwork()
  const links = members.map(({ key }) => network.join(key))
  files = members.map(() => {
    const own = mkdtempSync(join(directory, 'node-'))
    return new AuditFiles(own, { maxBytes: 1e6, maxBackups: 1, maxAgeDays: 0 }, silentLogger)
  })
  tunnels = links.map((one) => openTunnels(one, silentLogger))
  // The last does not serve these tunnels yet.
  for (const index of [0, 1]) serveEvents(tunnels[index]!, files[index]!)
  const peers = new Map(members.map(({ key }) => [key, { udp: [], webSocket: [] }]))
  for (const one of links) one.setPeers(peers)
})
afterEach(async () => {
  for (const each of files) await each.stop()
  rmSync(directory, { recursive: true, force: true })
})

function isIn(directory: string, link: string): boolean {
  try {
    return readlinkSync(link).startsWith(directory)
  } catch {
    // Closed meanwhile.
    return false
  }
}

const event = (ms: number, name: string) => JSON.stringify({ stageTimestamp: new Date(ms).toISOString(), name })

function ask(known: typeof members, query: EventQuery = {}, signal = new AbortController().signal) {
  return clusterEvents({ tunnels: tunnels[0]!, nodeName: 'node-a', members: () => known }, files[0]!, query, signal)
}

test('events of all nodes come by time, and of one that does not answer it is said', async () => {
  for (let at = 0; at < 600; at++) await files[at % 2]!.write(event(at, `e${at}`))
  const told = await Array.fromAsync(ask(members))
  expect(told[0]).toEqual({
    node: 'node-c',
    problem: 'it is still starting',
  })
  const events = told.slice(1).map((one) => ('line' in one ? [one.node, JSON.parse(one.line).name] : one))
  expect(events).toEqual(Array.from({ length: 600 }, (_, at) => [at % 2 ? 'node-b' : 'node-a', `e${at}`]))
})

test('who stops in the middle leaves no file open', async () => {
  for (let at = 0; at < 10; at++) await files[0]!.write(event(at, `e${at}`))
  await files[0]!.stop()
  const open = () => readdirSync('/proc/self/fd').filter((fd) => isIn(directory, `/proc/self/fd/${fd}`))
  for await (const _ of ask(members.slice(0, 2))) break
  while (open().length > 0) await Bun.sleep(1)
})

test('who follows gets what comes on any node', async () => {
  await files[1]!.write(event(1, 'before'))
  const over = new AbortController()
  const following = ask(members.slice(0, 2), { follow: true }, over.signal)
  const next = async () => {
    const { value } = await following.next()
    return value && 'line' in value ? `${value.node} ${JSON.parse(value.line).name}` : value
  }
  expect(await next()).toBe('node-b before')
  const first = next()
  await files[0]!.write(event(2, 'here'))
  expect(await first).toBe('node-a here')
  await files[1]!.write(event(3, 'there'))
  expect(await next()).toBe('node-b there')
  const last = following.next()
  over.abort()
  await files[0]!.write(event(4, 'after'))
  expect((await last).done).toBe(true)
})

test('events that were already read are not delivered after an abort', async () => {
  for (let at = 0; at < 10; at++) await files[at % 2]!.write(event(at, `e${at}`))
  const over = new AbortController()
  const events = ask(members.slice(0, 2), {}, over.signal)
  await events.next()
  over.abort()
  expect(await Array.fromAsync(events)).toEqual([])
})
