/** Every kind of restart and link loss, with open connections. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from 'bun:test'
import { ConnectedLan, type LinkLoss } from '../lab/connected-lan.ts'
import type { Server } from '../lab/server.ts'

setDefaultTimeout(300_000)

const protect = (admin: Server): Promise<string> =>
  admin.kubectl(['label', 'namespace', 'default', 'skein.local/site=lan'])

const setups: [string, ...Parameters<ConnectedLan['start']>][] = [
  ['plain', {}, undefined],
  ['encrypted', { flags: ['--encrypt', 'always'] }, undefined],
  ['protected', { flags: ['--site', 'lan'] }, protect],
]

for (const [name, ...setup] of setups)
  describe(name, () => {
    let lan: ConnectedLan
    let closedBefore: string[] = []

    beforeAll(async () => {
      lan = await ConnectedLan.open(`kept-${name}`)
      await lan.start(...setup)
    })
    afterAll(() => lan?.close())

    async function expectAllOpen(): Promise<void> {
      await lan.closed()
      await Promise.all(lan.servers.map((server) => server.ready()))
      // Transports are selected again, and verdicts are acted on, during this time.
      await Bun.sleep(5000)
      const closed = await lan.closed()
      const newlyClosed = closed.filter((one) => !closedBefore.includes(one))
      closedBefore = closed
      expect(newlyClosed).toEqual([])
    }

    test.each(['SIGTERM', 'SIGKILL', 'SIGSTOP'] as const)('an agent gets %s', async (signal) => {
      const server = lan.servers[['SIGTERM', 'SIGKILL', 'SIGSTOP'].indexOf(signal)]!
      if (signal === 'SIGSTOP') process.kill(server.pid!, signal)
      else await server.end(signal)
      await Bun.sleep(signal === 'SIGSTOP' ? 20_000 : 3000)
      if (signal === 'SIGSTOP') process.kill(server.pid!, 'SIGCONT')
      else await server.up()
      await expectAllOpen()
    })

    test.each<[LinkLoss, number, number[]]>([
      ['carrier', 1, [0]],
      ['device', 10, [1]],
      ['silent', 10, [2]],
      ['carrier', 10, [0, 1, 2]],
    ])('a loss (%s) of %d s on the servers %j', async (loss, seconds, indexes) => {
      const servers = indexes.map((index) => lan.servers[index]!)
      await lan.loseLinks(servers, loss, seconds * 1000)
      await expectAllOpen()
    })
  })
