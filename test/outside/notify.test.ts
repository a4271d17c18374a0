/** One node sends alerts to a real mail server and to a webhook. Several nodes are in notify.long.ts. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { messageOf } from '../lab/failure.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { untilEqual } from '../lab/until.ts'
import { receivedMessages, serveMail } from './mail-server.ts'
import { OutsideHost } from './outside-host.ts'

setDefaultTimeout(300_000)

let lab: Lab
let outside: OutsideHost
let server: Server

beforeAll(async () => {
  lab = await Lab.forTest('mail')
  outside = await OutsideHost.open(lab, ['python3-aiosmtpd'])
  server = await lab.publicServer('s1', 1, { images: [], flags: ['--dht', 'none'] })
  await serveMail(outside)
  await server.up()
})

afterAll(async () => {
  await outside?.close()
  await lab?.close()
})

function mailFlags(password: string): string[] {
  const login = ['--user', 'skein', '--password-file', outside.write('password', password)]
  return ['--mail', 'ops@shop.test', '--smtp', `${outside.address}:587`, '--ca-file', outside.path('ca.crt'), ...login]
}

test("a wrong password is reported with the mail server's response", async () => {
  await server.ask('notify', 'add', 'trial', '--after', '1d', ...mailFlags('wrong'))
  expect(await messageOf(server.ask('notify', 'test', 'trial'))).toContain('535')
  await server.ask('notify', 'remove', 'trial')
})

test('without a login, the server is verified too, unless TLS is optional', async () => {
  const add = (port: number, ...flags: string[]) =>
    server.ask('notify', 'add', 'relay', '--mail', 'ops@shop.test', '--smtp', `${outside.address}:${port}`, ...flags)
  expect(await messageOf(add(587))).toContain('certificate')
  expect(await messageOf(add(25))).toContain('STARTTLS')
  await add(25, '--tls', 'required')
  expect(await messageOf(server.ask('notify', 'test', 'relay'))).toContain('STARTTLS')
  await server.ask('notify', 'remove', 'relay')
  await add(25, '--tls', 'optional')
  await server.ask('notify', 'test', 'relay')
  await server.ask('notify', 'remove', 'relay')
  expect(receivedMessages(outside, 'This is a test')).toHaveLength(1)
})

test('a warning and its end arrive once each, by mail with STARTTLS and by webhook', async () => {
  await server.ask('notify', 'add', 'ops', '--after', '10s', ...mailFlags('hush'))
  await server.ask('notify', 'add', 'chat', '--after', '10s', '--webhook', `http://${outside.address}:8080/hush`)
  const manifests = join(server.dataDirectory, 'manifests')
  const recipients = async () =>
    receivedMessages(outside, 'broken.yaml')
      .map(({ to }) => to)
      .sort()

  mkdirSync(manifests, { recursive: true, mode: 0o700 })
  writeFileSync(join(manifests, 'broken.yaml'), 'kind: [')
  await untilEqual('the alert arrives', recipients, ['ops@shop.test', 'webhook'])
  rmSync(join(manifests, 'broken.yaml'))
  await untilEqual('its end arrives', recipients, ['ops@shop.test', 'ops@shop.test', 'webhook', 'webhook'])
  expect(receivedMessages(outside, 'Resolved: ').filter(({ text }) => text.includes('broken.yaml'))).toHaveLength(2)
  expect(readFileSync(join(server.directory, 'agent.log'), 'utf8')).not.toContain('hush')
})
