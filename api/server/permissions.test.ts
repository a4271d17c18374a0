import { afterAll, beforeAll, expect, test } from 'bun:test'
import { unescape as decoded } from 'node:querystring'
import { HttpLine } from '../../test/fixtures/rights/http-line.ts'
import { answerTo, type Question, readRecorded } from '../../test/fixtures/rights/rights.ts'
import { startTestServer, type TestServer } from '../../test/kubectl/test-server.ts'
import { configmaps, secrets } from '../schema/generated/resources.ts'

// Who gets how far, beside kube-apiserver's own answers.

const recorded = await readRecorded()
const slow = 120_000
let t: TestServer
let lines: HttpLine[]

beforeAll(async () => {
  t = await startTestServer()
  const server = new URL(`https://127.0.0.1:${t.server.ports[0]}`)
  lines = Array.from({ length: 4 }, () => new HttpLine(server, { ca: t.authority.certificatePem, ...t.adminTls }))
  for (const { path, body } of recorded.objects) {
    const headers = { 'content-type': 'application/json' }
    expect((await t.fetch(path, { method: 'POST', headers, body: JSON.stringify(body) })).status).toBe(201)
  }
})
afterAll(async () => {
  for (const line of lines) line.close()
  await t.stop()
})

const isStraight = (path: string) => !/\/(\.|%2e)+\//i.test(path)

/** Those that are answered otherwise than they should be. */
async function wronglyAnswered(questions: readonly Question[]): Promise<string[]> {
  const wrong: string[] = []
  const left = questions.values()
  const work = async (line: HttpLine) => {
    for (const question of left) {
      const { user, method, path, answer } = question
      // Served here, and off in the kube-apiserver that was asked. What that one forbids is still compared.
      if (answer === '404' && decoded(path).includes('/certificates.k8s.io/v1beta1')) continue
      const got = await answerTo(line, question, [])
      // Bun straightens a path before it is read: what refuses it may be another.
      const isAlike = isStraight(path) ? got === answer : (got === 'through') === (answer === 'through')
      if (!isAlike) wrong.push(`${user} ${method} ${path}: ${got} and not ${answer}`)
    }
  }
  await Promise.all(lines.map(work))
  return wrong
}

test(
  'everybody gets as far as with kube-apiserver',
  async () => {
    expect(recorded.questions.length).toBeGreaterThan(4000)
    expect(await wronglyAnswered(recorded.questions)).toEqual([])
  },
  slow,
)

test('a watch of one secret tells of that one, however it is written', async () => {
  for (const name of ['one', 'two']) {
    await t.client.resource(secrets, 'shop').create({ metadata: { name }, stringData: { key: name } })
  }
  for (const watch of ['watch', 'w%61tch']) {
    const text = await (await t.fetch(`/api/v1/${watch}/namespaces/shop/secrets/one?timeoutSeconds=1`)).text()
    expect(text).toContain('"name":"one"')
    expect(text).not.toContain('"name":"two"')
  }
})

test('an object of another name or namespace than the path’s is refused', async () => {
  await t.client.resource(configmaps, 'shop').create({ metadata: { name: 'own' }, data: { key: 'kept' } })
  const answer = async (method: string, path: string, body: object) => {
    const headers = { 'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json' }
    const response = await t.fetch(`/api/v1/namespaces/shop/${path}`, { method, headers, body: JSON.stringify(body) })
    return `${response.status} ${((await response.json()) as { reason?: string }).reason}`
  }
  const elsewhere = { metadata: { name: 'own', namespace: 'other' } }
  const refused: [string, string, object][] = [
    ['PUT', 'configmaps/own', {}],
    ['PUT', 'configmaps/own', { metadata: { name: 'others' } }],
    ['PUT', 'configmaps/own', elsewhere],
    ['PATCH', 'configmaps/own', elsewhere],
    ['PATCH', 'configmaps/own', { metadata: { name: 'others' } }],
    ['POST', 'configmaps', elsewhere],
    ['POST', 'serviceaccounts/own/token', elsewhere],
    ['POST', 'pods/own/eviction', elsewhere],
    ['POST', 'pods/own/binding', { ...elsewhere, target: { name: 'n' } }],
    ['POST', 'bindings', { ...elsewhere, target: { name: 'n' } }],
    ['PUT', 'replicationcontrollers/own/scale', { metadata: { name: 'others' } }],
  ]
  for (const request of refused) expect([...request, await answer(...request)]).toEqual([...request, '400 BadRequest'])
  expect((await t.client.resource(configmaps, 'shop').get('own')).data).toEqual({ key: 'kept' })
})

test('an impersonation that cannot be read is no fault of the server', async () => {
  for (const key of ['%zz', 'a%ff', '%']) {
    const question = { user: 'owner', method: 'GET', path: '/api/v1/namespaces/shop/pods', answer: 'through' }
    expect(await answerTo(lines[0]!, question, [`Impersonate-Extra-${key}: x`])).toBe('through')
    const headers = { [`impersonate-extra-${key}`]: 'x' }
    expect((await t.fetch(question.path, { headers })).status).toBe(400)
  }
})

const straight = recorded.questions.filter(({ path }) => isStraight(path) && !path.includes('%'))

test(
  'an encoded letter or slash changes nothing',
  async () => {
    const encoded = straight
      .filter(({ path }, index) => index % 5 === 0 && path !== '/')
      .map((question, index) => {
        const [path, query] = question.path.split('?') as [string, string?]
        const at = 1 + ((index * 7) % (path.length - 1))
        const code = path.charCodeAt(at).toString(16)
        const bent = `${path.slice(0, at)}%${code}${path.slice(at + 1)}`
        return { ...question, path: query === undefined ? bent : `${bent}?${query}` }
      })
    expect(await wronglyAnswered(encoded)).toEqual([])
  },
  slow,
)

test(
  'a namespace before what stands in none leads nowhere',
  async () => {
    const all = ['namespaces', 'nodes', 'persistentvolumes'].flatMap((resource) =>
      ['', '/shop', '/shop/status', '/shop/finalize', '/shop/proxy', '/shop/proxy/x'].map((tail) => resource + tail),
    )
    const questions = all.flatMap((path) =>
      ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'].map((method) => {
        return { user: 'owner', method, path: `/api/v1/namespaces/shop/${path}?dryRun=All`, answer: '404' }
      }),
    )
    expect(await wronglyAnswered(questions)).toEqual([])
  },
  slow,
)
