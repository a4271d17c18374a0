import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { encodeQuestion, encodeReply } from './reply.ts'
import { type Query, rcodes, readQuery, types } from './wire.ts'
import { ZoneForwarding } from './zone-forwarding.ts'

const directory = mkdtempSync(`${tmpdir()}/skein-zone-forwarding-`)
afterAll(() => rmSync(directory, { recursive: true }))

function nameServer(hostname: string, port: number, rcodeOf: (name: string) => number) {
  writeFileSync(`${directory}/${hostname}`, `nameserver ${hostname}\n`)
  const data = (socket: Bun.udp.Socket<'buffer'>, bytes: Buffer, clientPort: number, client: string): void => {
    const query = readQuery(bytes) as Query
    socket.send(encodeReply(query, { rcode: rcodeOf(query.labels.join('.')) }), clientPort, client)
  }
  return Bun.udpSocket({ hostname, port, socket: { data } })
}

test.each([
  ['127.0.0.53', 'nas', rcodes.NOERROR],
  ['127.0.0.53', 'erp.clinic.local', rcodes.NOERROR],
  ['127.0.0.53', 'unknown.vpn.local', rcodes.NXDOMAIN],
  ['127.0.0.53', 'down.vpn.example', rcodes.SERVFAIL],
  ['127.0.0.2', 'nas', rcodes.SERVFAIL],
])('with the name server %s, %s bypasses it only if systemd-resolved would not ask', async (address, name, rcode) => {
  const site = await nameServer('127.0.0.3', 0, () => rcodes.NOERROR)
  const { port } = site
  const stub = await nameServer(address, port, (asked) =>
    asked.startsWith('unknown') ? rcodes.NXDOMAIN : rcodes.SERVFAIL,
  )
  const options = {
    resolvConf: `${directory}/${address}`,
    port,
    ownAddresses: [],
    clock: systemClock,
    log: silentLogger,
  }
  const forwarding = new ZoneForwarding(options, undefined, `${directory}/127.0.0.3`)
  try {
    const query = {
      id: 1,
      flags: 0,
      labels: name.split('.'),
      question: encodeQuestion(name, types.A)!,
      type: types.A,
      class: 1,
    }
    expect((await forwarding.forward(query, false))![3]! & 15).toBe(rcode)
  } finally {
    for (const open of [forwarding, stub, site]) open.close()
  }
})
