/**
 * 1,000 watches from a process of its own, 100 to a connection of HTTP/2: `watchers.ts URL CA-FILE TOKEN`. Prints as JSON how many
 * milliseconds each of some new objects took to reach all of them.
 */
import { once } from 'node:events'
import { type ClientHttp2Session, connect } from 'node:http2'

const [base, caFile, token] = process.argv.slice(2) as [string, string, string]
const [connections, watchesOfEach, rounds] = [10, 100, 20]
const tls = { ca: await Bun.file(caFile).text() }
const path = '/api/v1/namespaces/kube-public/configmaps'
const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
const listed = await (await fetch(base + path, { headers, tls })).json()
const { resourceVersion } = (listed as { metadata: { resourceVersion: string } }).metadata

let awaited = { lines: 0, ...Promise.withResolvers<void>() }

async function watch(session: ClientHttp2Session): Promise<void> {
  const stream = session.request({ ':path': `${path}?watch=1&resourceVersion=${resourceVersion}`, ...headers })
  stream.on('data', (bytes: Buffer) => {
    if (bytes.includes('\n') && --awaited.lines === 0) awaited.resolve()
  })
  stream.on('close', () => awaited.reject(new Error('a watch ended')))
  await once(stream, 'response')
}

for (let opened = 0; opened < connections; opened++) {
  const session = connect(base, tls)
  await Promise.all(Array.from({ length: watchesOfEach }, () => watch(session)))
}
const timesMs: number[] = []
const body = JSON.stringify({ metadata: { generateName: 'fan-out-' } })
for (let round = 0; round < rounds; round++) {
  awaited = { lines: connections * watchesOfEach, ...Promise.withResolvers<void>() }
  const beginMs = performance.now()
  await Promise.all([fetch(base + path, { method: 'POST', headers, body, tls }), awaited.promise])
  timesMs.push(performance.now() - beginMs)
}
console.log(JSON.stringify(timesMs))
process.exit(0)
