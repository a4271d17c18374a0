import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { expectedLines, languages, prepareClient } from './run.ts'

const bytes = 200_000_000
const port = 9000

/** Writes a log, then sends back what comes. */
const peer = (node: string) => `
apiVersion: v1
kind: Pod
metadata: {name: on-${node}}
spec:
  nodeName: ${node}
  containers:
  - name: main
    image: skein.local/busybox:1
    command: [sh, -c, 'seq 1 100000; exec nc -ll -p ${port} -e cat 2>/dev/null']
    readinessProbe: {tcpSocket: {port: ${port}}}
`

describe('programs on the clients that people use, against a pod of the same server and one of another', () => {
  let lab: Lab
  let servers: [Server, Server]

  beforeAll(async () => {
    lab = await Lab.forTest('clients')
    servers = [await lab.publicServer('s1', 1), await lab.publicServer('s2', 2)]
    const [first, second] = servers
    await first.up()
    await first.pack([second])
    await second.up()
    await first.kubectl(['apply', '-f', '-'], { stdin: servers.map(({ name }) => peer(name)).join('---') })
    await first.kubectl(['wait', 'pod', '--all', '--for=condition=Ready', '--timeout=150s'])
  }, 600_000)

  afterAll(() => lab.close(), 300_000)

  for (const language of languages) {
    test(`${language}: watch, exec with 200 MB of input, 200 MB there and back by port-forward, logs`, async () => {
      const command = await prepareClient(language)
      for (const { name } of servers) {
        const begin = performance.now()
        const program = [...command, servers[0].kubeconfig, `on-${name}`, `${port}`, `${bytes}`]
        const { exitCode, stdout, stderr } = await servers[0].host.run(program, { timeoutMs: 1_800_000 })
        console.log(`${language}, pod on ${name}: ${((performance.now() - begin) / 1000).toFixed(0)} s\n${stdout}`)
        if (exitCode !== 0) throw new Error(`${program.join(' ')} ended with ${exitCode}:\n${stderr}`)
        expect(stdout.trimEnd().split('\n')).toEqual(expectedLines(language, bytes, '100000 100000'))
      }
    }, 3_600_000)
  }
})
