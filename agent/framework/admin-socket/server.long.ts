import { expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { AdminRegistry, adminCall, handle } from '../admin-rpc.ts'
import { serveAdmin } from './server.ts'
import { pathPrefix } from './wire.ts'

test("a call may be silent for longer than Bun's idle timeout of 10 s", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'skein-admin-'))
  const unix = join(folder, 'socket')
  const slowly = () => Bun.sleep(17_000).then(() => 'done')
  const handlers = [
    handle(adminCall('value').returns<string>(), slowly),
    handle(adminCall('stream').streams<string>(), async function* () {
      yield 'started'
      yield await slowly()
    }),
  ]
  const server = serveAdmin(unix, new AdminRegistry(handlers))
  const ask = async (name: string) =>
    (await fetch(`http://node${pathPrefix}${name}`, { unix, method: 'POST', body: '{}' })).text()
  const answers = await Promise.all(handlers.map(({ name }) => ask(name).catch(String)))
  await server.stop()
  rmSync(folder, { recursive: true })
  expect(answers).toEqual([expect.stringContaining('done'), expect.stringContaining('done')])
}, 120_000)
