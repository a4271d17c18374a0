import { afterAll, beforeAll, expect, test } from 'bun:test'
import { type Asked, ask, isAlike, readAsked } from '../../test/fixtures/asked/asked.ts'
import { reasons } from '../../test/fixtures/asked/differences.ts'
import { HttpLine } from '../../test/fixtures/rights/http-line.ts'
import { startTestServer, type TestServer } from '../../test/kubectl/test-server.ts'

// What is taken, refused and shown, beside kube-apiserver's own answers.

let t: TestServer
let line: HttpLine

beforeAll(async () => {
  t = await startTestServer({ serviceAccountAdmission: true })
  const server = new URL(`https://127.0.0.1:${t.server.ports[0]}`)
  line = new HttpLine(server, { ca: t.authority.certificatePem, ...t.adminTls })
})
afterAll(async () => {
  line.close()
  await t.stop()
})

const nameOf = ({ method, path, change }: Asked) => `${method} ${path.replace(/\?.*/, '')} ${change}`

test('requests are answered as by kube-apiserver, but for differences that have a reason', async () => {
  const unexplained: string[] = []
  const used = new Set<string>()
  const counts: Record<string, { all: number; otherwise: number }> = {}
  for (const asked of await readAsked()) {
    const got = await ask(line, asked)
    if (asked.part === 'setup') {
      expect({ path: asked.path, status: got.status }).toEqual({ path: asked.path, status: 201 })
      continue
    }
    counts[asked.part] ??= { all: 0, otherwise: 0 }
    const count = counts[asked.part]!
    count.all++
    if (isAlike(asked.answer, got)) continue
    count.otherwise++
    const found = `${nameOf(asked)}: ${JSON.stringify(got)}`
    const reason = Object.keys(reasons).find((why) => reasons[why]!.test(found))
    if (reason === undefined) unexplained.push(found.slice(0, 500))
    else used.add(reason)
  }
  expect(unexplained).toEqual([])
  expect([...used].sort()).toEqual(Object.keys(reasons).sort())
  for (const { all, otherwise } of Object.values(counts)) expect(otherwise / all).toBeLessThan(0.01)
}, 600_000)
