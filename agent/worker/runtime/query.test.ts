import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type ServerHttp2Stream } from 'node:http2'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Code, ConnectError } from '@connectrpc/connect'
import { connectNodeAdapter } from '@connectrpc/connect-node'
import { failureOf } from '../../../test/lab/failure.ts'
import { connectRuntime } from './connection.ts'
import { RuntimeService } from './generated/cri/api_pb.ts'

const directory = mkdtempSync(join(tmpdir(), 'skein-query-'))
const cancelled = Promise.withResolvers<void>()
let lastStream: ServerHttp2Stream
const server = createServer(
  connectNodeAdapter({
    routes: (router) =>
      router.rpc(RuntimeService.method.listContainers, async ({ filter }) => {
        const id = filter!.id
        if (id === 'refuse') throw new ConnectError('100 % of “it” is gone', Code.NotFound)
        if (id === 'crash') lastStream.session!.destroy()
        if (id === 'hang') await new Promise(() => lastStream.on('close', cancelled.resolve))
        return { containers: Array.from({ length: Number(id) }, (_, at) => ({ id: `${at}`.padEnd(1000) })) }
      }),
  }),
).prependListener('stream', (stream: ServerHttp2Stream) => {
  lastStream = stream
})
await new Promise<void>((resolve) => server.listen(join(directory, 's'), resolve))
const connection = connectRuntime(join(directory, 's'))
const list = (id: string, timeoutMs = 60_000) => connection.runtime.listContainers({ filter: { id } }, { timeoutMs })

afterAll(() => {
  connection.close()
  server.close()
  rmSync(directory, { recursive: true })
})

test.each([0, 1, 2000])('a list of %d containers arrives whole', async (count) => {
  expect((await list(`${count}`)).containers).toHaveLength(count)
  expect(connection.succeededMs('ListContainers')).toBeGreaterThan(0)
})

test("an error has the runtime's code and message", async () => {
  expect(await failureOf(list('refuse'))).toMatchObject({ code: Code.NotFound, rawMessage: '100 % of “it” is gone' })
})

test('a call that times out is cancelled', async () => {
  expect(await failureOf(list('hang', 500))).toMatchObject({ code: Code.DeadlineExceeded })
  await cancelled.promise
})

test('a lost connection fails the call, and the next call connects again', async () => {
  expect(await failureOf(list('crash'))).toMatchObject({ code: Code.Unavailable })
  expect((await list('1')).containers).toHaveLength(1)
})

test('a call fails while nothing listens', async () => {
  const { runtime } = connectRuntime(join(directory, 'missing'))
  expect(await failureOf(runtime.status({}, { timeoutMs: 60_000 }))).toMatchObject({ code: Code.Unavailable })
})
