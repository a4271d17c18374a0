import { afterAll, beforeAll, expect, test } from 'bun:test'
import { connect } from 'node:http2'
import { get } from 'node:https'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'
import { configmaps } from '../../schema/generated/resources.ts'

// The memory of a list's pieces is used again at once: whoever reads it, however late, gets each as it was.

const headers = { authorization: 'Bearer reader' }
const path = '/api/v1/namespaces/default/configmaps?labelSelector=long'
/** More than the kernel's buffers hold. */
const values = Array.from({ length: 300 }, (_, at) => `${at} `.repeat(20_000))
let t: TestServer

beforeAll(async () => {
  t = await startTestServer({ tokens: new Map([['reader', { name: 'reader', groups: ['system:masters'] }]]) })
  const maps = t.client.resource(configmaps, 'default')
  for (const [at, value] of values.entries()) {
    await maps.create({ metadata: { name: `map-${1000 + at}`, labels: { long: '' } }, data: { value } })
  }
}, 120_000)
afterAll(() => t.stop())

const valuesIn = (list: string) => JSON.parse(list).items.map(({ data }: { data: { value: string } }) => data.value)
const isWhole = (list: string) => Bun.deepEquals(valuesIn(list), values)

test('readers of HTTP/1.1 and HTTP/2 that begin late, side by side', async () => {
  const [base, ca] = [`https://127.0.0.1:${t.server.ports[0]}`, t.authority.certificatePem]
  const session = connect(base, { ca })
  const bodies = [1, 2].flatMap(() => [
    new Promise<Readable>((resolve) => get(base + path, { ca, headers }, resolve)),
    session.request({ ':path': path, ...headers }),
  ])
  const begun = await Promise.all(bodies)
  // Lists take turns: when another is through, these have filled all that lies between server and reader.
  await (await t.fetch(path)).bytes()
  const texts = await Promise.all(begun.map(text))
  session.close()
  expect(texts.map(isWhole)).toEqual([true, true, true, true])
}, 300_000)

test('readers in this process: the page, and indenting', async () => {
  const ofPage = await t.server.gateway.fetch({ token: 'reader', address: '' }, path)
  expect(isWhole(await ofPage.text())).toBe(true)
  expect(isWhole(await (await t.fetch(`${path}&pretty=true`)).text())).toBe(true)
}, 120_000)
