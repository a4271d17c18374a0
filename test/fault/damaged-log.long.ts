/** Flipped bits in the tables of three real nodes. The quick tests are in mesh/store/damaged-log.test.ts. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { Lab } from '../lab/lab.ts'
import { filesWithMarker } from '../lab/marker-search.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

setDefaultTimeout(300_000)

const markerOf = (at: number): string => `value-${at}-begins`
const values = Array.from({ length: 80 }, (_, at) => markerOf(at).padEnd(200_000, '.'))
let lab: Lab
let first: Server
let second: Server
let third: Server

beforeAll(async () => {
  lab = await Lab.forTest('damaged')
  const equipment = { flags: ['--dht', 'none'], images: [] }
  first = await lab.publicServer('first', 1, equipment)
  second = await lab.publicServer('second', 2, equipment)
  third = await lab.publicServer('third', 3, equipment)
  await first.up()
  for (const server of [second, third]) await server.up(['--join', await first.token()])
  await until('three nodes vote', async () => (await first.status())?.quorum?.voters.length === 3)
  const items = values.map((value, at) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: `c${100 + at}` },
    data: { value },
  }))
  await first.kubectl(['create', '-f', '-'], { stdin: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) })
})
afterAll(() => lab?.close())

/** A table of other keys may hold the value's old Raft entry, so the table with the most values is chosen. */
function flipBit({ dataDirectory }: Server, at: number): void {
  const directory = dataDirectoryAt(dataDirectory).operationsLog
  const tables = filesWithMarker(directory, markerOf(at))
    .filter((name) => name.endsWith('.table'))
    .map((name) => join(directory, name))
  const file = tables.sort((a, b) => Bun.file(b).size - Bun.file(a).size)[0]!
  const bytes = readFileSync(file)
  bytes[bytes.indexOf(markerOf(at)) + 100]! ^= 1
  writeFileSync(file, bytes, { flag: 'r+' })
}

const warns = (server: Server, expected: string): Promise<void> =>
  until(`${server.name} reports ${expected}`, async () => {
    const status = await server.status().catch(() => undefined)
    return status?.warnings?.some(({ code }) => code === expected) === true
  })

async function expectValues(server: Server): Promise<void> {
  const found = await server.kubectl(['get', 'configmaps', '-o', 'jsonpath={.items[*].data.value}'])
  expect(found.trim() === values.join(' ')).toBe(true)
}

test('after a crash of all nodes, two damaged nodes wait for the third and repair themselves', async () => {
  await Promise.all([first, second, third].map((server) => server.end('SIGKILL')))
  flipBit(first, 3)
  flipBit(second, 25)
  for (const server of [first, second]) await server.start()
  for (const server of [first, second]) await warns(server, 'data-damaged')
  await third.up()
  for (const server of [first, second]) {
    await server.ready(120_000)
    await warns(server, 'data-repaired')
    await expectValues(server)
    expect(await server.kubectl(['get', '--raw', '/metrics'])).toContain('skein_store_damage_found_total 1')
  }
})

test('a running node repairs damage from memory, and then starts without its peers', async () => {
  flipBit(third, 8)
  await third.ask('log', 'configmap/c108').catch(() => 'the history of this object is lost')
  await warns(third, 'data-repaired')
  await Promise.all([first, second, third].map((server) => server.end('SIGKILL')))
  await third.start()
  await until('the store is open', async () => (await third.status().catch(() => undefined))?.quorum !== undefined)
  await first.up()
  await third.ready(120_000)
  await expectValues(third)
})
