/**
 * What people and their programs do all day, from a process of its own: `steady-client.ts URL CA-FILE TOKEN SECONDS`. Every 5 ms a
 * GET, a create or a short list begins, whether those before it were answered or not. Prints how long they took in ms as JSON.
 */
import { quantile } from '../../scripts/benchmark/quantile.ts'

const [base, caFile, token, secondsText] = process.argv.slice(2)
const tls = { ca: await Bun.file(caFile!).text() }
const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
const all = `${base}/api/v1/namespaces/default/configmaps`
const run = crypto.randomUUID().slice(0, 8)

type Kind = 'get' | 'create' | 'list'
const timesMs: Record<Kind, number[]> = { get: [], create: [], list: [] }
const refused: string[] = []

async function ask(kind: Kind, number: number): Promise<void> {
  const url = kind === 'get' ? `${all}/kube-root-ca.crt` : kind === 'create' ? all : `${base}/api/v1/namespaces`
  const body = kind === 'create' ? JSON.stringify({ metadata: { name: `steady-${run}-${number}` } }) : undefined
  const begin = performance.now()
  const response = await fetch(url, { method: body ? 'POST' : 'GET', body, headers, tls } as RequestInit)
  await response.arrayBuffer()
  timesMs[kind].push(performance.now() - begin)
  if (!response.ok) refused.push(String(response.status))
}

const kinds: Kind[] = ['get', 'create', 'get', 'list']
// Connections are opened, and code is compiled, before it counts.
for (let n = 0; n < 400; n += 20) await Promise.all(Array.from({ length: 20 }, (_, i) => ask(kinds[i % 4]!, n + i)))
for (const kind of kinds) timesMs[kind] = []
const asked: Promise<void>[] = []
const beginMs = performance.now()
for (let number = 400; performance.now() - beginMs < Number(secondsText) * 1000;) {
  const due = 400 + Math.floor((performance.now() - beginMs) / 5)
  for (; number < due; number++) asked.push(ask(kinds[number % 4]!, number))
  await Bun.sleep(1)
}
await Promise.all(asked)
const figures = (times: number[]) => ({ p50: quantile(times, 0.5), p99: quantile(times, 0.99), count: times.length })
const { get, create, list } = timesMs
console.log(
  JSON.stringify({ get: figures(get), create: figures(create), list: figures(list), refused: refused.length }),
)
process.exit(0)
