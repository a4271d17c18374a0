import { afterAll, beforeAll, expect, test } from 'bun:test'
import { readAsked } from '../../test/fixtures/asked/asked.ts'
import { startTestServer, type TestServer } from '../../test/kubectl/test-server.ts'
import { Random } from '../../test/random/random.ts'
import { openAdminConnection } from './test/admin-connection.ts'
import { roundTrip } from './test/round-trip.ts'

/** How many objects, chosen by the seed; all of them with SKEIN_LONG_TEST. */
const count = process.env.SKEIN_LONG_TEST ? Number.POSITIVE_INFINITY : 150
const seed = Number(process.env.SEED ?? 1)

let t: TestServer
let line: ReturnType<typeof openAdminConnection>

beforeAll(async () => {
  t = await startTestServer()
  line = openAdminConnection(t)
})
afterAll(async () => {
  line.close()
  await t.stop()
})

test('what the API took is read, written back, applied and made again from its own YAML as it was', async () => {
  const asked = await readAsked()
  const creations = asked.filter(({ part, answer }) => part === 'create' && answer.status === 201)
  for (const { path, body } of asked.slice(0, asked.indexOf(creations[0]!))) {
    expect(await line.ask('POST', path, JSON.stringify(body))).toMatchObject({ status: 201 })
  }
  for (const { path, change, body } of new Random(seed).sample(creations, count)) {
    const [collection] = path.split('?') as [string]
    const faults = (await roundTrip(line.ask, collection, body!)) ?? []
    for (const { step, wanted, got } of faults) {
      expect({ collection, change, step, object: got }).toEqual({ collection, change, step, object: wanted })
    }
  }
}, 600_000)
