/** The stored cluster state on two real nodes. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { join } from 'node:path'
import { output } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

setDefaultTimeout(300_000)

let lab: Lab
let first: Server
let second: Server

beforeAll(async () => {
  lab = await Lab.forTest('format')
  const equipment = { flags: ['--dht', 'none'], images: [] }
  first = await lab.publicServer('first', 1, equipment)
  second = await lab.publicServer('second', 2, equipment)
  await first.up()
  await second.up(['--join', await first.token()])
})
afterAll(() => lab?.close())

const create = (name: string) => first.kubectl(['create', 'service', 'clusterip', name, '--tcp=80'])

test('a node shows the disk usage of all nodes', async () => {
  await until('both nodes report', async () =>
    /first +ready +[\d.]+ [kM]?B.*second +ready/s.test(await second.ask('storage-format', 'status')),
  )
})

test('objects and history survive a crash', async () => {
  await create('earlier')
  await create('later')
  await first.end('SIGKILL')
  await first.up()
  for (const server of [first, second]) {
    await until('the node has both Services', async () =>
      /earlier.*later/s.test(await server.kubectl(['get', 'services']).catch(() => '')),
    )
    expect(await server.ask('log')).toMatch(/later.*earlier/s)
  }
})

test.each(['running', 'stopped'])('the support bundle of a %s node has all objects', async (state) => {
  if (state === 'stopped') await first.end('SIGKILL')
  const file = join(first.directory, `${state}.tar.gz`)
  const printed = await first.ask('support-bundle', '--out', file, '--node', 'first', '--log-size', '0')
  expect(printed).not.toMatch(state === 'running' ? /incomplete|unknown|without the agent/ : /incomplete/)
  expect(await output(['tar', '-xzOf', file, '--wildcards', '*/cluster/services.json'])).toMatch(/earlier.*later/s)
})
