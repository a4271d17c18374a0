/** Restarts of agents and lost links leave open connections to TCP. kept-connections.long.ts has more events and settings. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { ConnectedLan } from '../lab/connected-lan.ts'
import type { Server } from '../lab/server.ts'

setDefaultTimeout(300_000)

let lan: ConnectedLan

beforeAll(async () => {
  lan = await ConnectedLan.open('kept')
  await lan.start()
})
afterAll(() => lan?.close())

test('a server takes its device down for 10 s', async () => {
  await lan.loseLinks([lan.servers[2]!], 'device', 10_000)
  expect(await lan.closed()).toEqual([])
})

test('the switch restarts', async () => {
  await lan.loseLinks(lan.servers, 'carrier', 2500)
  expect(await lan.closed()).toEqual([])
})

test('one agent hangs while another is stopped and the third is killed', async () => {
  const [hung, stopped, killed] = lan.servers as [Server, Server, Server]
  process.kill(hung.pid!, 'SIGSTOP')
  await Promise.all([stopped.end('SIGTERM'), killed.end('SIGKILL')])
  expect(await lan.closed()).toEqual([])
  process.kill(hung.pid!, 'SIGCONT')
  await Promise.all([stopped.up(), killed.up()])
  expect(await lan.closed()).toEqual([])
})
