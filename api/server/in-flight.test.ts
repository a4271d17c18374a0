import { expect, test } from 'bun:test'
import { startTestServer } from '../../test/kubectl/test-server.ts'
import { InFlight } from './in-flight.ts'

const root = { name: 'root', groups: ['system:masters'] }
const refused = expect.objectContaining({ code: 429, details: { retryAfterSeconds: 1 } })

test('those that stay have a bound; leaving twice counts once', () => {
  const inFlight = new InFlight(2)
  const leave = inFlight.enter('stream', root)
  inFlight.enter('stream', root)
  inFlight.enter('write', root)
  expect(() => inFlight.enter('stream', root)).toThrow(refused)
  leave()
  leave()
  expect([inFlight.reading, inFlight.writing, inFlight.streaming]).toEqual([0, 1, 1])
  inFlight.enter('stream', root)
  expect(() => inFlight.enter('stream', root)).toThrow(refused)
})

test('the service accounts of a namespace share a tenth of the streams, and some are kept for newcomers', () => {
  const inFlight = new InFlight(1000)
  const enter = (account: string) => inFlight.enter('stream', { name: `system:serviceaccount:${account}`, groups: [] })
  const leaves = Array.from({ length: 100 }, (_, n) => enter(`lab:a${n}`))
  expect(() => enter('lab:other')).toThrow('system:serviceaccount:lab has reached its limit of 100 open watches')
  leaves[0]!()
  enter('lab:other')
  for (let n = 0; n < 700; n++) enter(`team-${n % 8}:a`)
  expect(() => enter('team-0:a')).toThrow(refused)
  enter('shop:a')
})

test('watches that ended, were cut or were refused leave no room taken', async () => {
  const t = await startTestServer()
  const path = '/api/v1/configmaps?watch=1'
  const controllers = Array.from({ length: 20 }, () => new AbortController())
  const responses = await Promise.all(controllers.map(({ signal }) => t.fetch(path, { signal })))
  const sample = async () =>
    Number(/apiserver_longrunning_requests (\d+)/.exec(await (await t.fetch('/metrics')).text())![1])
  expect(await sample()).toBe(20)
  for (const [index, controller] of controllers.entries()) {
    if (index % 2 === 0) controller.abort()
    else await responses[index]!.body!.cancel()
  }
  await (await t.fetch(`${path}&timeoutSeconds=1`)).text()
  expect((await t.fetch(`${path}&labelSelector=%3D`)).status).toBe(400)
  // Its client went while it waited for its turn: nobody reads the answer, or cancels it.
  const user = { name: 'root', groups: ['system:masters'] }
  await t.server.handle(new Request(`https://api${path}`, { signal: AbortSignal.abort() }), user)
  while ((await sample()) > 0) await Bun.sleep(5)
  await t.stop()
})
